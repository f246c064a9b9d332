'use strict'
// The arguments that programs can pass, and the errors for all others.

const { isUint8Array } = require('node:util').types
const { invalid } = require('./errors.js')

/**
 * An id or a key: text, bytes, or a number, which is stored as text.
 * @typedef {string | Uint8Array | number | bigint} Word
 */

/**
 * The ways to store and read values: as text (other bytes are read as a `Buffer`), as bytes, or as
 * JSON.
 * @typedef {'utf8' | 'buffer' | 'json'} Encoding
 */

/**
 * An id or a key, as a host with this encoding returns it.
 * @template {Encoding} E
 * @typedef {E extends 'buffer' ? Buffer : string} Name
 */

/**
 * A value, as a host with this encoding returns it. With `'utf8'`, bytes that are not UTF-8 are a
 * `Buffer`, although the type does not say so.
 * @template {Encoding} E
 * @typedef {E extends 'json' ? any : E extends 'buffer' ? Buffer : string} Value
 */

/**
 * Return the text or the bytes of an id or a key.
 * @param {unknown} given
 * @param {string} name
 * @returns {string | Uint8Array}
 */
function word(given, name = 'an id or a key') {
  if (typeof given === 'string' || isUint8Array(given)) return given
  if (typeof given === 'number' || typeof given === 'bigint') return String(given)
  throw wrongType(name, 'a string, a Uint8Array or a number', given)
}

/**
 * @param {unknown} given
 * @returns {string | Uint8Array | undefined}
 */
function optional(given) {
  return given === undefined ? undefined : word(given)
}

/**
 * Return the text or the bytes that stand for a value.
 * @param {unknown} given
 * @param {Encoding} encoding
 * @returns {string | Uint8Array}
 */
function encode(given, encoding) {
  if (isUint8Array(given)) return given
  if (encoding === 'json') {
    const text = JSON.stringify(given)
    if (text !== undefined) return text
  } else if (typeof given === 'string') {
    return given
  } else if (['number', 'bigint', 'boolean'].includes(typeof given)) {
    return String(given)
  }
  let cure = "use the encoding 'json' for objects"
  if (given === undefined) cure = 'to delete a key, call delete(key)'
  else if (encoding === 'json') cure = 'JSON has no such values'
  throw invalid(TypeError, `${kind(given)} cannot be a value: ${cure}`)
}

/**
 * Return the value that the text or the bytes stand for. Other hosts can write text that is not
 * JSON, so such text stays as it is.
 * @param {string | Buffer | undefined | null} stored
 * @param {Encoding} encoding
 * @returns {any}
 */
function decode(stored, encoding) {
  if (encoding !== 'json' || typeof stored !== 'string') return stored ?? undefined
  try {
    return JSON.parse(stored)
  } catch {
    return stored
  }
}

/**
 * An update of a key. Without a value, the key was deleted. The versions of shared keys are
 * bigints.
 * @template {Encoding} [E='utf8']
 * @typedef {{ version: number | bigint, key: Name<E>, value?: Value<E> }} Update
 */

/**
 * Decode the values of updates.
 * @param {any[]} updates
 * @param {Encoding} encoding
 * @returns {any[]}
 */
function decodeAll(updates, encoding) {
  for (const update of updates) update.value = decode(update.value, encoding)
  return updates
}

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
 * Check that something is one of the encodings.
 * @param {unknown} given
 * @returns {Encoding}
 */
function checkEncoding(given) {
  if (given === undefined) return 'utf8'
  if (given === 'utf8' || given === 'buffer' || given === 'json') return given
  throw invalid(RangeError, `encoding must be 'utf8', 'buffer' or 'json', not ${String(given)}`)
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
exports.checkEncoding = checkEncoding
exports.checkSignal = checkSignal
exports.decode = decode
exports.decodeAll = decodeAll
exports.encode = encode
exports.optional = optional
exports.strings = strings
exports.typed = typed
exports.whole = whole
exports.word = word
exports.wrongType = wrongType
