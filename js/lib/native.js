'use strict'
// Loads the addon. The package contains it, so nothing is compiled during the installation.

const { isPromise } = require('node:util').types
const { PlasmidError, convertError } = require('./errors.js')

/** @returns {any} */
function load() {
  const platform = `${process.platform}-${process.arch}`
  try {
    return require(`../prebuilt/${platform}.node`)
  } catch (/** @type {any} */ error) {
    const fix =
      error.code === 'ERR_DLOPEN_DISABLED'
        ? 'Start Node.js without --no-addons, and with --allow-addons if it checks permissions.'
        : 'Build the package on this platform: run "make js" in the repository of plasmid, ' +
          'and install the file that "npm pack" creates in js/.'
    const reason = error.message.split('\n')[0]
    const message = `plasmid cannot load its addon on ${platform} (${reason}). ${fix}`
    throw new PlasmidError('ERR_PLASMID_PLATFORM', message)
  }
}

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
