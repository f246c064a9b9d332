'use strict'
// Argument validation. Each check returns the valid argument, or throws.

const { isSharedArrayBuffer, isUint8Array } = require('node:util').types
const { argumentError } = require('./errors.js')
const { native } = require('./native.js')
const { refuseUnknown } = require('./unknown.js')

/**
 * Check that `typeof given` is `type`.
 * @param {string} name
 * @param {unknown} given
 * @param {'boolean' | 'function' | 'string'} type
 * @returns {any}
 */
function checkType(name, given, type) {
  if (typeof given === type) return given
  throw wrongType(name, `a ${type}`, given)
}

/**
 * Check that an argument is a `Uint8Array`. A view of a `SharedArrayBuffer` is copied, because
 * another thread could change the bytes after the addon has validated them.
 * @param {string} name
 * @param {unknown} given
 * @returns {Uint8Array}
 */
function checkBytes(name, given) {
  if (!isUint8Array(given)) throw wrongType(name, 'a Uint8Array', given)
  return isSharedArrayBuffer(given.buffer) ? Buffer.from(given) : given
}

/**
 * Check that an argument is an array of strings.
 * @param {string} name
 * @param {unknown} given
 * @returns {any[]}
 */
function checkStrings(name, given) {
  if (!Array.isArray(given)) throw wrongType(name, 'an array of strings', given)
  return Array.from(given, (item) => checkType(`an item of ${name}`, item, 'string'))
}

/**
 * Check a list of secrets, which are strings or bytes. Warns about one that is a password.
 * @param {unknown} given
 * @returns {(string | Uint8Array)[]}
 */
function checkSecrets(given) {
  if (!Array.isArray(given)) throw wrongType('secrets', 'an array of strings', given)
  const name = 'an item of secrets'
  const secrets = Array.from(given, (item) =>
    isUint8Array(item) ? checkBytes(name, item) : checkType(name, item, 'string'),
  )
  const warning = secrets.map((secret) => native.secretWarning(secret)).find(Boolean)
  if (warning) process.emitWarning(warning, 'PlasmidWarning')
  return secrets
}

/**
 * Check that an options argument is an object. Otherwise a mistake such as `get(key, id)` would
 * silently ignore the id. Warns about unknown options.
 * @template {object} T
 * @param {T} given
 * @param {string[]} [known] The options of the call. Without them, the caller must check them.
 */
function checkOptions(given, known) {
  if (typeName(given) !== 'object') {
    let text = `options must be an object, not ${typeName(given)}`
    if (typeof given === 'number' && known?.includes('timeout')) {
      text += ': pass { timeout: milliseconds }'
    } else if (typeof given === 'string' && known?.includes('prefix')) {
      text += `: pass { prefix: ${JSON.stringify(given)} }`
    }
    throw argumentError(TypeError, text)
  }
  if (known) refuseUnknown(given, known)
  return given
}

/**
 * Check that an optional argument is a non-negative integer that fits in 64 bits.
 * @param {string} name
 * @param {unknown} given
 * @returns {number | bigint | undefined}
 */
function checkInteger(name, given) {
  if (given === undefined) return undefined
  if (typeof given !== 'number' && typeof given !== 'bigint') {
    throw wrongType(name, 'a number', given)
  }
  const isInteger = typeof given === 'bigint' ? given < 1n << 64n : Number.isSafeInteger(given)
  if (isInteger && given >= 0) return given
  throw argumentError(RangeError, `${name} must be a non-negative integer, not ${given}`)
}

/**
 * Check the option `signal`.
 * @param {AbortSignal | undefined} given
 */
function checkSignal(given) {
  if (given === undefined || typeof given?.aborted === 'boolean') return given
  throw wrongType('signal', 'an AbortSignal', given)
}

/**
 * @param {string} name
 * @param {string} type
 * @param {unknown} given
 */
function wrongType(name, type, given) {
  return argumentError(TypeError, `${name} must be ${type}, not ${typeName(given)}`)
}

/**
 * Describe the type of an argument for an error message.
 * @param {unknown} given
 */
function typeName(given) {
  if (given === null) return 'null'
  if (Array.isArray(given)) return 'an array'
  const isBinary = ArrayBuffer.isView(given) || given instanceof ArrayBuffer
  return isBinary ? given.constructor.name : typeof given
}

exports.checkBytes = checkBytes
exports.checkInteger = checkInteger
exports.checkOptions = checkOptions
exports.checkSecrets = checkSecrets
exports.checkSignal = checkSignal
exports.checkStrings = checkStrings
exports.checkType = checkType
exports.typeName = typeName
exports.wrongType = wrongType
