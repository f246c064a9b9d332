'use strict'
// The tests that cannot run on WebAssembly. ../../build.mk leaves out the files in which every test
// needs a node.

const NEEDS = {
  'it needs a file': [],
}

exports.SKIPPED = new Map(
  Object.entries(NEEDS).flatMap(([reason, names]) => names.map((name) => [name, reason])),
)
