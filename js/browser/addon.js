'use strict'
// Loads the addon in the browser module, in place of ../lib/addon.js.

const { inflateSync } = require('fflate')
const { PlasmidError } = require('../lib/errors.js')
const { instantiate } = require('../lib/wasm/instantiate.js')

/**
 * The WebAssembly module, deflated and in base64. build.js supplies it. Without the deflation,
 * base64 would make the download a third larger, because it hides repetitions from gzip.
 * @type {{ deflated: string, length: number }}
 */
// @ts-expect-error The module exists only during the build.
const embedded = require('plasmid:wasm')

/** @returns {Record<string, any>} */
function load() {
  const deflated = Buffer.from(embedded.deflated, 'base64')
  const code = new Uint8Array(embedded.length)
  inflateSync(deflated, { out: code })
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
