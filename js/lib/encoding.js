'use strict'
// Converts ids, keys and values between the types of JavaScript and the bytes that a host stores.

const { isUint8Array } = require('node:util').types
const { bytes, kind, wrongType } = require('./arguments.js')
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
 * An id or a key, as a host with this encoding returns it. In a string, each byte that is not UTF-8
 * is a lone surrogate from U+DC80 to U+DCFF. All methods accept such a string again.
 * @template {Encoding} E
 * @typedef {E extends 'buffer' ? Buffer : string} Name
 */

/**
 * A value, as a host with this encoding returns it. With `'utf8'`, bytes that are not UTF-8 are a
 * `Buffer`.
 * @template {Encoding} E
 * @typedef {E extends 'json' ? any : E extends 'buffer' ? Buffer : string | Buffer} Value
 */

/**
 * A value, as a host with this encoding accepts it.
 * @template {Encoding} E
 * @typedef {E extends 'json' ? {} | null : Word | boolean} Input
 */

/**
 * Return the text or the bytes of an id or a key.
 * @param {unknown} given
 * @param {string} name
 * @returns {string | Uint8Array}
 */
function word(given, name = 'an id or a key') {
  if (typeof given === 'string') return given.isWellFormed() ? given : unescapeBytes(name, given)
  if (isUint8Array(given)) return bytes(name, given)
  if (typeof given === 'number' || typeof given === 'bigint') return String(given)
  throw wrongType(name, 'a string, a Uint8Array or a number', given)
}

/**
 * Return the bytes of a `Name` that contains lone surrogates.
 * @param {string} name
 * @param {string} text
 */
function unescapeBytes(name, text) {
  const parts = Array.from(text, (character) => {
    if (character.isWellFormed()) return Buffer.from(character)
    const byte = character.charCodeAt(0) - 0xdc00
    if (byte >= 0x80 && byte <= 0xff) return Buffer.of(byte)
    throw invalid(RangeError, `${name} has a lone surrogate: call toWellFormed() on it`)
  })
  return Buffer.concat(parts)
}

/**
 * As `word`, for an argument that can be left out.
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
  if (isUint8Array(given)) return bytes('a value', given)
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
 * An update of a key. Without a value, the key was deleted.
 * @template {Encoding} [E='utf8']
 * @typedef {{ version: number, key: Name<E>, value?: Value<E> }} Update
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
 * Check that something is one of the encodings.
 * @param {unknown} given
 * @returns {Encoding}
 */
function checkEncoding(given) {
  if (given === undefined) return 'utf8'
  if (given === 'utf8' || given === 'buffer' || given === 'json') return given
  throw invalid(RangeError, `encoding must be 'utf8', 'buffer' or 'json', not ${String(given)}`)
}

exports.checkEncoding = checkEncoding
exports.decode = decode
exports.decodeAll = decodeAll
exports.encode = encode
exports.optional = optional
exports.word = word
