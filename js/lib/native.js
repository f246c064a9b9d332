'use strict'
// Loads the addon. The package contains it, so nothing is compiled during the installation.

const { isPromise } = require('node:util').types
const { PlasmidError, explained } = require('./errors.js')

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
          'and install the file that "npm pack" makes in js/.'
    const reason = error.message.split('\n')[0]
    const message = `plasmid cannot load its addon on ${platform} (${reason}). ${fix}`
    throw new PlasmidError('ERR_PLASMID_PLATFORM', message)
  }
}

/**
 * Wrap a function of the addon, so that it throws a `PlasmidError`.
 * @param {(...words: any[]) => any} inner
 * @returns {any}
 */
function explain(inner) {
  /** @param {unknown} error */
  const fail = (error) => {
    throw explained(error)
  }
  return (/** @type {any[]} */ ...words) => {
    try {
      const result = inner(...words)
      return typeof result === 'object' && isPromise(result) ? result.catch(fail) : result
    } catch (error) {
      return fail(error)
    }
  }
}

/** @type {Record<string, any>} */
const native = {}
for (const [name, inner] of Object.entries(load())) native[name] = explain(inner)

/**
 * Make a `Buffer` of the bytes that the addon returns. Short ones arrive as a string, with a
 * character for each byte, because this is faster.
 * @param {string | Buffer} packed
 * @returns {Buffer}
 */
function unpack(packed) {
  return typeof packed === 'string' ? Buffer.from(packed, 'latin1') : packed
}

exports.native = native
exports.unpack = unpack
