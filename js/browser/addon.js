'use strict'
// Loads the addon in the browser module, in place of ../lib/addon.js.

const { decompress } = require('fzstd')
const { PlasmidError } = require('../lib/errors.js')
const { instantiate } = require('../lib/wasm/instantiate.js')

/**
 * The WebAssembly module, compressed with Zstandard and in base64. build.js supplies it. A server's
 * gzip could not do this work, because base64 hides the repetitions from it.
 * @type {string}
 */
// @ts-expect-error The module exists only during the build.
const embedded = require('plasmid:wasm')

/** @returns {Record<string, any>} */
function load() {
  const code = /** @type {Uint8Array<ArrayBuffer>} */ (decompress(Buffer.from(embedded, 'base64')))
  try {
    return instantiate(code, 'This is the browser module of plasmid.')
  } catch (/** @type {any} */ error) {
    const message =
      `plasmid cannot start its WebAssembly module (${error.message}). If the page has a Content ` +
      "Security Policy, add 'wasm-unsafe-eval' to its script-src."
    throw new PlasmidError('ERR_PLASMID_PLATFORM', message)
  }
}

exports.load = load
