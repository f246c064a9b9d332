//go:build !cgo

package plasmid

// Without cgo, the compiler prints this name as its error.
var _ = plasmid_needs_a_C_compiler_and_CGO_ENABLED_set_to_1
