'use strict'
// Converts ids, keys and values from the types of JavaScript to the bytes that a host stores.

const { isUint8Array } = require('node:util').types
const { checkBytes, typeName, wrongType } = require('./arguments.js')
const { argumentError } = require('./errors.js')
const { stringify } = require('./json.js')

/**
 * An id or a key: text, bytes, or a number, which is stored as text.
 * @typedef {string | Uint8Array | number | bigint} Word
 */

/**
 * The representation of values in JavaScript: strings, buffers, or any JSON value. Bytes that are
 * not valid UTF-8 are always returned as a `Buffer`. `'bytes'` and `'buffer'` are the same.
 * @typedef {'utf8' | 'bytes' | 'buffer' | 'json'} Encoding
 */

/**
 * The type of the ids and keys that a host with encoding `E` returns. In a string, each byte that
 * is not valid UTF-8 is escaped as a lone surrogate from U+DC80 to U+DCFF. All methods convert
 * these escapes back to the original bytes.
 * @template {Encoding} E
 * @typedef {E extends 'bytes' | 'buffer' ? Buffer : string} Name
 */

/**
 * The type of the values that a host with encoding `E` returns. With `'utf8'`, a value that is not
 * valid UTF-8 is a `Buffer`.
 * @template {Encoding} E
 * @typedef {E extends 'json' ? any :
 *   E extends 'bytes' | 'buffer' ? Buffer : string | Buffer} Value
 */

/**
 * The type of the values that a host with encoding `E` accepts.
 * @template {Encoding} E
 * @typedef {E extends 'json' ? {} | null : Word} Input
 */

/**
 * Convert an id or a key to the string or bytes that the addon takes.
 * @param {unknown} given
 * @param {string} name
 * @returns {string | Uint8Array}
 */
function encodeName(given, name = 'an id or a key') {
  if (typeof given === 'string') return given.isWellFormed() ? given : unescapeBytes(name, given)
  if (isUint8Array(given)) return checkBytes(name, given)
  if (typeof given === 'number' || typeof given === 'bigint') return String(given)
  throw wrongType(name, 'a string, a Uint8Array or a number', given)
}

/**
 * Encode `text` as UTF-8, replacing each surrogate escape (see `Name`) with its original byte.
 * @param {string} name
 * @param {string} text
 */
function unescapeBytes(name, text) {
  const parts = Array.from(text, (character) => {
    if (character.isWellFormed()) return Buffer.from(character)
    const byte = character.charCodeAt(0) - 0xdc00
    if (byte >= 0x80 && byte <= 0xff) return Buffer.of(byte)
    throw argumentError(RangeError, `${name} has a lone surrogate: call toWellFormed() on it`)
  })
  return Buffer.concat(parts)
}

/**
 * Like `encodeName`, but passes `undefined` through.
 * @param {unknown} given
 * @returns {string | Uint8Array | undefined}
 */
function encodeOptionalName(given) {
  return given === undefined ? undefined : encodeName(given)
}

/**
 * Convert a value to the string or bytes that the host stores.
 * @param {unknown} given
 * @param {Encoding} encoding
 * @returns {string | Uint8Array}
 */
function encode(given, encoding) {
  if (encoding === 'json' && given !== undefined) return stringify(given)
  if (typeof given === 'string') {
    if (given.isWellFormed()) return given
    throw argumentError(RangeError, 'a value has a lone surrogate: call toWellFormed() on it')
  }
  if (isUint8Array(given)) return checkBytes('a value', given)
  if (typeof given === 'number' || typeof given === 'bigint') return String(given)
  let hint = "use the encoding 'json' for booleans and objects"
  if (given === undefined) hint = 'to delete a key, call delete(key)'
  throw argumentError(TypeError, `${typeName(given)} cannot be a value: ${hint}`)
}

/**
 * The fields that mark a value as invalid JSON. The `value` is then the stored text, or a `Buffer`
 * if the bytes are not UTF-8.
 * @typedef {object} Invalid
 * @property {Buffer} [raw] The stored bytes, only if they are not valid JSON.
 * @property {Error} [error] Why the bytes are not valid JSON.
 */

/**
 * An update of a key. `value` is `undefined` for a delete.
 * @template {Encoding} [E='utf8']
 * @typedef {{ version: number, key: Name<E>, value?: Value<E> } & Invalid} Update
 */

/**
 * Check the option `encoding`, which defaults to `'utf8'`. `'bytes'` becomes `'buffer'`.
 * @param {unknown} given
 * @returns {Encoding}
 */
function checkEncoding(given) {
  if (given === undefined) return 'utf8'
  if (given === 'utf8' || given === 'buffer' || given === 'json') return given
  if (given === 'bytes') return 'buffer'
  throw argumentError(
    RangeError,
    `encoding must be 'utf8', 'buffer' or 'json', not ${String(given)}`,
  )
}

exports.checkEncoding = checkEncoding
exports.encode = encode
exports.encodeName = encodeName
exports.encodeOptionalName = encodeOptionalName
