//go:build plasmid_static

package plasmid

// With the tag plasmid_static, CGO_LDFLAGS names the archive.

// #cgo linux LDFLAGS: -lpthread -ldl -lm
// #cgo windows LDFLAGS: -lws2_32 -lntdll -luserenv -ldbghelp
import "C"
