'use strict'
// Checks the arguments of calls.

const { isSharedArrayBuffer, isUint8Array } = require('node:util').types
const { invalid } = require('./errors.js')

/**
 * Check the type of an argument, as `typeof` says it.
 * @param {string} name
 * @param {unknown} given
 * @param {'boolean' | 'function' | 'string'} type
 * @returns {any}
 */
function typed(name, given, type) {
  if (typeof given === type) return given
  throw wrongType(name, `a ${type}`, given)
}

/**
 * Check that an argument is bytes. Shared memory is copied, because another thread could change it
 * after the addon has validated it.
 * @param {string} name
 * @param {unknown} given
 * @returns {Uint8Array}
 */
function bytes(name, given) {
  if (!isUint8Array(given)) throw wrongType(name, 'a Uint8Array', given)
  return isSharedArrayBuffer(given.buffer) ? Buffer.from(given) : given
}

/**
 * Check a list of strings.
 * @param {string} name
 * @param {unknown} given
 * @returns {any[]}
 */
function strings(name, given) {
  if (!Array.isArray(given)) throw wrongType(name, 'an array of strings', given)
  return Array.from(given, (item) => typed(`an item of ${name}`, item, 'string'))
}

/**
 * Check a list of secrets, which are strings or bytes.
 * @param {unknown} given
 * @returns {(string | Uint8Array)[]}
 */
function checkSecrets(given) {
  if (!Array.isArray(given)) throw wrongType('secrets', 'an array of strings', given)
  const name = 'an item of secrets'
  return Array.from(given, (item) =>
    isUint8Array(item) ? bytes(name, item) : typed(name, item, 'string'),
  )
}

/**
 * Check that options are an object. Otherwise `get(key, id)` would silently ignore the id.
 * @template T
 * @param {T} given
 */
function checkOptions(given) {
  if (kind(given) === 'object') return given
  throw wrongType('options', 'an object', given)
}

/**
 * Check a non-negative integer.
 * @param {string} name
 * @param {unknown} given
 * @returns {number | bigint | undefined}
 */
function whole(name, given) {
  if (given === undefined) return undefined
  if (typeof given !== 'number' && typeof given !== 'bigint') {
    throw wrongType(name, 'a number', given)
  }
  const isWhole = typeof given === 'bigint' ? given < 1n << 64n : Number.isSafeInteger(given)
  if (isWhole && given >= 0) return given
  throw invalid(RangeError, `${name} must be a non-negative integer, not ${given}`)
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
  return invalid(TypeError, `${name} must be ${type}, not ${kind(given)}`)
}

/**
 * The type of an argument, as errors name it.
 * @param {unknown} given
 */
function kind(given) {
  if (given === null) return 'null'
  if (Array.isArray(given)) return 'an array'
  return ArrayBuffer.isView(given) ? given.constructor.name : typeof given
}

exports.bytes = bytes
exports.checkOptions = checkOptions
exports.checkSecrets = checkSecrets
exports.checkSignal = checkSignal
exports.kind = kind
exports.strings = strings
exports.typed = typed
exports.whole = whole
exports.wrongType = wrongType
