'use strict'
// Runs the tests of the package on WebAssembly. Node.js loads this file first, with `--require` and
// `--no-addons`. By default, the tests then use the fallback. With BUNDLE=1, they use the browser
// module, with its own streams and buffers.

const nodeTest = require('node:test')
const { NATIVE_ONLY } = require('./native-only.js')

const { test } = nodeTest
nodeTest.test = (name, ...rest) => (NATIVE_ONLY.has(name) ? undefined : test(name, ...rest))

if (process.env.BUNDLE) {
  const plasmid = require('../../dist/plasmid.js').default
  const path = require.resolve('../../lib/index.js')
  require.cache[path] = { id: path, filename: path, loaded: true, exports: plasmid }
  // The tests compare results with buffers that they create, and listen for process warnings.
  globalThis.Buffer = new plasmid.Host().snapshot().constructor
  console.warn = (line) => process.emitWarning(...line.split(/: (.*)/s, 2).reverse())
}
