// Prints a line for each exported name of the Go package in the current directory. The lines have
// types and constant values, but no names of parameters.
package main

import (
	"fmt"
	"go/importer"
	"go/token"
	"go/types"
	"io"
	"log"
	"os"
	"os/exec"
	"strings"
)

// compiled opens the file in which the compiler has described a package.
func compiled(path string) (io.ReadCloser, error) {
	list := exec.Command("go", "list", "-tags=plasmid_static", "-export", "-f={{.Export}}", path)
	list.Stderr = os.Stderr
	file, err := list.Output()
	if err != nil {
		return nil, err
	}
	return os.Open(strings.TrimSpace(string(file)))
}

func unnamed(tuple *types.Tuple) *types.Tuple {
	var variables []*types.Var
	for one := range tuple.Variables() {
		variables = append(variables, types.NewParam(token.NoPos, nil, "", one.Type()))
	}
	return types.NewTuple(variables...)
}

// text returns a type as the package itself writes it, but without the keyword func.
func text(pkg *types.Package, kind types.Type) string {
	if call, ok := kind.(*types.Signature); ok {
		parameters, results := unnamed(call.Params()), unnamed(call.Results())
		kind = types.NewSignatureType(nil, nil, nil, parameters, results, call.Variadic())
	}
	return strings.TrimPrefix(types.TypeString(kind, types.RelativeTo(pkg)), "func")
}

func printType(pkg *types.Package, name string, kind types.Type) {
	if fields, ok := kind.Underlying().(*types.Struct); ok {
		fmt.Println("type", name, "struct")
		for field := range fields.Fields() {
			if field.Exported() {
				fmt.Printf("field %s.%s %s\n", name, field.Name(), text(pkg, field.Type()))
			}
		}
	} else {
		fmt.Println("type", name, text(pkg, kind.Underlying()))
	}
	if types.Comparable(kind) {
		fmt.Println("comparable", name)
	}
	for _, receiver := range []types.Type{kind, types.NewPointer(kind)} {
		for method := range types.NewMethodSet(receiver).Methods() {
			if one := method.Obj(); one.Exported() {
				fmt.Printf("func (%s) %s%s\n", text(pkg, receiver), one.Name(), text(pkg, one.Type()))
			}
		}
	}
}

func main() {
	pkg, err := importer.ForCompiler(token.NewFileSet(), "gc", compiled).Import("plasmid")
	if err != nil {
		log.Fatal(err)
	}
	for _, name := range pkg.Scope().Names() {
		if !token.IsExported(name) {
			continue
		}
		switch one := pkg.Scope().Lookup(name).(type) {
		case *types.Const:
			fmt.Println("const", name, text(pkg, one.Type()), "=", one.Val())
		case *types.Func:
			fmt.Printf("func %s%s\n", name, text(pkg, one.Type()))
		case *types.TypeName:
			printType(pkg, name, one.Type())
		default:
			fmt.Println("var", name, text(pkg, one.Type()))
		}
	}
}
