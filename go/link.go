//go:build !plasmid_static

package plasmid

// By default, pkg-config finds the installed library.

// #cgo pkg-config: plasmid
import "C"
