// Package plasmid lets every process of a fleet share small, fast-changing state, without a server.
//
// Each process runs a [Node], and owns a map that only it can write. Nodes discover each other and
// gossip, so every node soon has a copy of every map. There is also one [Shared] map, which every
// node can write. [Host.Changes] follows all of them.
//
// A [Host] is the state without the networking. Your program can carry its messages, with
// [Host.Sync] and [Host.Serve] on a connection, or with [Host.Initiate] and [Host.Receive] in
// datagrams.
//
// Keys, ids and values can contain any bytes. The package copies its arguments, and the caller owns
// every result. All types except [Batch] are safe for concurrent use.
//
// Methods that read the local state return no error. They also work after [Host.Close]. They panic
// with an [*Error] only if a bug in the library has made the host unusable.
package plasmid
