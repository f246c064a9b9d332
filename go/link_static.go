//go:build plasmid_static

package plasmid

// With the tag plasmid_static, CGO_LDFLAGS names the archive, and the header is that of this clone.

// #cgo CFLAGS: -I${SRCDIR}/../include -DPLASMID_STATIC
// #cgo linux LDFLAGS: -lpthread -ldl -lm
// #cgo windows LDFLAGS: -lws2_32 -lntdll -luserenv -ldbghelp
import "C"
