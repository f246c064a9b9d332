//go:build !plasmid_collect

package plasmid

// collect runs before each call of the library. It does nothing, except in tests.
func collect() {}
