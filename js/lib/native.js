'use strict'
// The functions of the addon, with the errors and results that the other files expect.

const { isPromise } = require('node:util').types
const { load } = require('./addon.js')
const { convertError } = require('./errors.js')

/**
 * Wrap an addon function so that its exceptions and rejections become `PlasmidError`s.
 * @param {(...args: any[]) => any} inner
 * @returns {any}
 */
function withErrorConversion(inner) {
  /** @param {unknown} error */
  const fail = (error) => {
    throw convertError(error)
  }
  return (/** @type {any[]} */ ...args) => {
    try {
      const result = inner(...args)
      return typeof result === 'object' && isPromise(result) ? result.catch(fail) : result
    } catch (error) {
      return fail(error)
    }
  }
}

/** @type {Record<string, any>} */
const native = {}
for (const [name, inner] of Object.entries(load())) native[name] = withErrorConversion(inner)

/**
 * Convert bytes returned by the addon to a `Buffer`. Short results arrive as Latin-1 strings, which
 * Node-API creates faster than buffers.
 * @param {string | Buffer} packed
 * @returns {Buffer}
 */
function toBuffer(packed) {
  return typeof packed === 'string' ? Buffer.from(packed, 'latin1') : packed
}

exports.native = native
exports.toBuffer = toBuffer
