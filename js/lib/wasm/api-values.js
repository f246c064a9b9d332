'use strict'
// The Node-API functions that create and read values. https://nodejs.org/api/n-api.html specifies
// them. Each one returns a status, and writes its results to the addresses that it gets.

const { PlasmidError } = require('../errors.js')
const { give, lend, setException, values } = require('./calls.js')
const { allBytes, copyBytes, readU32, writeBool, writeF64, writeU32 } = require('./memory.js')
const status = require('./status.js')
const { measureUtf8, readUtf16, readUtf8, writeUtf8 } = require('./text.js')

const { OK } = status

/** The size of a `napi_property_descriptor`, and the offsets of its fields. */
const DESCRIPTOR = { size: 32, utf8name: 0, name: 4, value: 20 }

/**
 * View the 64-bit words of a bigint, least significant first.
 * @param {number} address
 * @param {number} count
 */
const wordsAt = (address, count) => new BigUint64Array(allBytes().buffer, address >>> 0, count)

/** @type {Record<string, (...args: number[]) => number>} */
exports.valueFunctions = {
  napi_get_undefined: (_, result) => give(result, undefined),
  napi_get_null: (_, result) => give(result, null),
  napi_get_boolean: (_, flag, result) => give(result, flag !== 0),
  napi_create_double: (_, number, result) => give(result, number),
  napi_create_int32: (_, number, result) => give(result, number),
  napi_create_uint32: (_, number, result) => give(result, number >>> 0),
  napi_create_object: (_, result) => give(result, {}),
  napi_create_array_with_length: (_, length, result) => give(result, new Array(length)),
  napi_create_string_utf8: (_, text, length, result) => give(result, readUtf8(text, length)),
  napi_create_string_utf16: (_, text, length, result) => give(result, readUtf16(text, length)),

  napi_create_bigint_words(_, sign, count, words, result) {
    const size = wordsAt(words, count).reduceRight((high, word) => (high << 64n) | word, 0n)
    return give(result, sign === 0 ? size : -size)
  },

  napi_create_buffer_copy(_, length, data, resultData, result) {
    if (resultData !== 0) throw new Error('a buffer has no address in WebAssembly')
    return give(result, copyBytes(data, length))
  },

  napi_get_value_bool(_, handle, result) {
    if (typeof values[handle] !== 'boolean') return status.BOOLEAN_EXPECTED
    writeBool(result, values[handle])
    return OK
  },

  napi_get_value_uint32(_, handle, result) {
    if (typeof values[handle] !== 'number') return status.NUMBER_EXPECTED
    writeU32(result, values[handle])
    return OK
  },

  napi_get_value_double(_, handle, result) {
    if (typeof values[handle] !== 'number') return status.NUMBER_EXPECTED
    writeF64(result, values[handle])
    return OK
  },

  napi_get_value_bigint_words(_, handle, sign, count, words) {
    const number = values[handle]
    if (typeof number !== 'bigint') return status.BIGINT_EXPECTED
    const all = []
    for (let rest = number < 0n ? -number : number; rest > 0n; rest >>= 64n) all.push(rest)
    // The array keeps the lowest 64 bits of each item.
    if (words !== 0) wordsAt(words, readU32(count)).set(all.slice(0, readU32(count)))
    writeU32(sign, Number(number < 0n))
    writeU32(count, all.length)
    return OK
  },

  napi_get_value_string_utf8(_, handle, buffer, size, result) {
    const text = values[handle]
    if (typeof text !== 'string') return status.STRING_EXPECTED
    const length = buffer === 0 ? measureUtf8(text) : writeUtf8(text, buffer, size - 1)
    if (buffer !== 0) allBytes()[(buffer >>> 0) + length] = 0
    writeU32(result, length)
    return OK
  },

  // The module gets a copy. That is enough, because it only reads its arguments.
  napi_get_buffer_info(_, handle, data, length) {
    const bytes = /** @type {Uint8Array} */ (values[handle])
    if (!ArrayBuffer.isView(bytes)) return status.INVALID_ARG
    const address = bytes.length > 0 ? lend(bytes) : 0
    if (address === 0 && bytes.length > 0) {
      const message = `WebAssembly has no memory for an argument of ${bytes.length} bytes`
      setException(new PlasmidError('ERR_PLASMID_SYSTEM', message))
      return status.PENDING_EXCEPTION
    }
    writeU32(data, address)
    writeU32(length, bytes.length)
    return OK
  },

  napi_get_array_length(_, array, result) {
    if (!Array.isArray(values[array])) return status.ARRAY_EXPECTED
    writeU32(result, values[array].length)
    return OK
  },

  napi_get_element: (_, array, index, result) => give(result, values[array][index]),
  napi_get_property: (_, object, key, result) => give(result, values[object][values[key]]),
  napi_get_named_property: (_, object, name, result) =>
    give(result, values[object][readUtf8(name, -1)]),

  napi_set_element(_, array, index, value) {
    values[array][index] = values[value]
    return OK
  },

  napi_set_named_property(_, object, name, value) {
    values[object][readUtf8(name, -1)] = values[value]
    return OK
  },

  // napi-rs fills new objects with this, so all properties are plain ones.
  napi_define_properties(_, object, count, descriptors) {
    for (let index = 0; index < count; index += 1) {
      const start = descriptors + index * DESCRIPTOR.size
      const name = readU32(start + DESCRIPTOR.utf8name)
      const value = readU32(start + DESCRIPTOR.value)
      if (value === 0) throw new Error('napi_define_properties lacks methods and accessors')
      const key = name === 0 ? values[readU32(start + DESCRIPTOR.name)] : readUtf8(name, -1)
      values[object][key] = values[value]
    }
    return OK
  },
}
