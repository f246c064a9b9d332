'use strict'
// The tests of features that the WebAssembly module does not have. They run with the addon.
// tools/make/js.mk leaves out the files in which every test needs a node.

const NEEDS = {
  'it needs a file': [
    'an error has a code, and names the exceeded limit',
    'promises write to a file, and the writes survive a reopen',
    'promises write in call order, and a failed write does not affect the rest',
    'close waits for the writes of pending promises',
    'secrets can come from a file',
    'a process ends by itself with an open file, and loses no writes',
    'a durable write flows once it is stored',
    'a gossiper goes on until its closed host has stopped',
    'durable.txt',
    'durable_copies.txt',
    'durable_relaxed.txt',
    'durable_snapshot.txt',
    'shared_clock_behind.txt',
    'shared_files.txt',
  ],
  'it needs compression': ['streams_compressed.txt'],
  'it needs a node': [
    'a member prints what another one writes',
    'a follower gets the writes of a cluster, and no other byte of it',
    'own and shared keys expire on an idle node',
    'a node greets followers only when it is ready',
    'the example with authentication serves only the right token',
    'an unknown option is refused',
    'known options get no warning',
    'a password of 32 bytes works, with one warning',
    'a loop over the changes of a node keeps the process running',
    'worker threads end, and the process survives',
    'worker threads can be terminated while they wait, and the process survives',
    'with permissions, the package needs --allow-addons, and the error says so',
    'a process ends when the last listener of its node is removed',
    'a worker thread that is terminated while it waits releases its file',
    'the workers of node:cluster share a flag',
    "an expiry in a node's thread flows",
    'an open stream lets the process end, and a destroyed one is collected',
  ],
}

exports.NATIVE_ONLY = new Set(Object.values(NEEDS).flat())
