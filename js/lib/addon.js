'use strict'
// Loads the addon in Node.js. The package contains it, so nothing is compiled during the
// installation. The browser module has ../browser/addon.js in place of this file.

const { PlasmidError } = require('./errors.js')

/** Return whether this process uses musl. An addon for glibc does not work with it. */
function usesMusl() {
  try {
    return require('node:fs').readFileSync('/proc/self/maps', 'latin1').includes('/ld-musl-')
  } catch {
    // The report needs neither /proc nor a permission, but it is slow.
    const report = /** @type {any} */ (process.report.getReport())
    return !report.header.glibcVersionRuntime
  }
}

/** Return the name of this platform's addon, such as `darwin-arm64` or `linux-x64-musl`. */
function platformName() {
  const suffix = process.platform === 'linux' && usesMusl() ? '-musl' : ''
  return `${process.platform}-${process.arch}${suffix}`
}

/**
 * Return the functions of the native addon, or else those of its WebAssembly build.
 * @returns {Record<string, any>}
 */
function load() {
  /** @type {string} */
  let platform = process.platform
  try {
    platform = platformName()
    return require(`../prebuilt/${platform}.node`)
  } catch (/** @type {any} */ error) {
    const fix =
      error.code === 'ERR_DLOPEN_DISABLED'
        ? 'Start Node.js without --no-addons, and with --allow-addons if it checks permissions.'
        : 'Build the package on this platform: run "make js" in the repository of plasmid, ' +
          'and install the file that "npm pack" creates in js/. If the program is a bundle, ' +
          'mark plasmid as external instead.'
    const reason = error.message.split('\n')[0]
    return loadWasm(`plasmid cannot load its addon on ${platform} (${reason}). ${fix}`)
  }
}

/** @param {string} reason The sentences that say why the native addon is not used. */
function loadWasm(reason) {
  try {
    const code = require('node:fs').readFileSync(`${__dirname}/../dist/plasmid.wasm`)
    return require('./wasm/instantiate.js').instantiate(code, reason)
  } catch (/** @type {any} */ error) {
    const message = `${reason} Its WebAssembly build does not load either (${error.message}).`
    throw new PlasmidError('ERR_PLASMID_PLATFORM', message)
  }
}

exports.load = load
exports.platformName = platformName
