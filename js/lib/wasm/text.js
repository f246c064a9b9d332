'use strict'
// Copies strings to and from the memory of the WebAssembly module.

const { allBytes, bytesAt } = require('./memory.js')

/** Up to these lengths, a loop converts ASCII faster than Chromium's decoder and encoder. */
const SHORT_READ = 48
const SHORT_WRITE = 128

const encoder = new TextEncoder()
// Without this option, the decoder would drop a byte order mark at the start of a value.
const decoder = new TextDecoder('utf-8', { ignoreBOM: true })

/** An array for the character codes of a short string, for each length. */
const codeArrays = Array.from({ length: SHORT_READ + 1 }, (_, length) => Array(length).fill(0))

/** The room in which `measureUtf8` encodes all but the longest strings. */
const scratch = new Uint8Array(65_536)

/**
 * The string that was measured last. Its bytes are kept, because the module reads it next.
 * @type {{ text: string, bytes: Uint8Array } | undefined}
 */
let measured

/**
 * Read a string in UTF-8.
 * @param {number} address
 * @param {number} length The number of bytes, or -1 if the string ends at a NUL.
 * @returns {string}
 */
function readUtf8(address, length) {
  const memory = allBytes()
  const start = address >>> 0
  if (length === -1) for (length = 0; memory[start + length] !== 0;) length += 1
  if (length <= SHORT_READ) {
    const codes = codeArrays[length]
    let allBits = 0
    for (let at = 0; at < length; at += 1) allBits |= codes[at] = memory[start + at]
    if (allBits < 0x80) return String.fromCharCode.apply(null, codes)
  }
  return decoder.decode(bytesAt(start, length))
}

/**
 * Read a string in UTF-16. Unlike `TextDecoder`, this keeps lone surrogates.
 * @param {number} address
 * @param {number} length The number of code units.
 */
function readUtf16(address, length) {
  const units = new Uint16Array(allBytes().buffer, address >>> 0, length)
  return Array.from(units, (unit) => String.fromCharCode(unit)).join('')
}

/**
 * The length of a string in UTF-8.
 * @param {string} text
 */
function measureUtf8(text) {
  // A code unit takes at most three bytes.
  const bytes =
    text.length * 3 <= scratch.length
      ? scratch.subarray(0, encoder.encodeInto(text, scratch).written)
      : encoder.encode(text)
  measured = { text, bytes }
  return bytes.length
}

/**
 * Write as many whole characters as fit into `room` bytes. Returns the number of bytes.
 * @param {string} text
 * @param {number} address
 * @param {number} room
 */
function writeUtf8(text, address, room) {
  const memory = allBytes()
  const start = address >>> 0
  const last = measured
  measured = undefined
  if (last !== undefined && last.text === text && last.bytes.length <= room) {
    memory.set(last.bytes, start)
    return last.bytes.length
  }
  const length = Math.min(text.length, room)
  if (length <= SHORT_WRITE) {
    let allBits = 0
    for (let at = 0; at < length; at += 1) allBits |= memory[start + at] = text.charCodeAt(at)
    if (allBits < 0x80) return length
  }
  return encoder.encodeInto(text, bytesAt(start, room)).written
}

exports.measureUtf8 = measureUtf8
exports.readUtf16 = readUtf16
exports.readUtf8 = readUtf8
exports.writeUtf8 = writeUtf8
