'use strict'
// Checks the arguments of calls.

const { isUint8Array } = require('node:util').types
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
 * Check that something is bytes.
 * @param {string} name
 * @param {unknown} given
 * @returns {Uint8Array}
 */
function bytes(name, given) {
  if (isUint8Array(given)) return given
  throw wrongType(name, 'a Uint8Array', given)
}

/**
 * Check a list of strings. Secrets can also be bytes.
 * @param {string} name
 * @param {unknown} given
 * @returns {any[]}
 */
function strings(name, given) {
  if (!Array.isArray(given)) throw wrongType(name, 'an array of strings', given)
  for (const item of given) {
    if (!isUint8Array(item)) typed(`an item of ${name}`, item, 'string')
  }
  return given
}

/**
 * Check a whole number from 0 on.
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
  throw invalid(RangeError, `${name} must be a whole number from 0 on, not ${given}`)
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

/** @param {unknown} given */
function kind(given) {
  return given === null ? 'null' : Array.isArray(given) ? 'an array' : typeof given
}

exports.bytes = bytes
exports.checkSignal = checkSignal
exports.kind = kind
exports.strings = strings
exports.typed = typed
exports.whole = whole
exports.wrongType = wrongType
