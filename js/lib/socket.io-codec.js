'use strict'
// Reduces the messages of Socket.IO to plain data, and cuts a large one into parts.

const { isBoxedPrimitive } = require('node:util').types
const { constants, deflateSync, inflateSync } = require('node:zlib')

/** A part also fits if a program has lowered `valueBytes` a lot. */
const PART_BYTES = 16_000

/** A part starts with two 32-bit numbers: its index, and the count of all parts. */
const HEADER_BYTES = 8

/**
 * Apply the rules of JSON, as Socket.IO does for its own clients. Binary data stay as they are.
 * @param {any} given
 * @param {string | number} [key]
 * @returns {unknown}
 */
function plain(given, key = '') {
  if (isBinary(given)) return given
  const value = typeof given?.toJSON === 'function' ? given.toJSON(String(key)) : given
  if (typeof value === 'function' || typeof value === 'symbol') return undefined
  if (value === null || typeof value !== 'object' || isBinary(value)) return value
  if (Array.isArray(value)) return Array.from(value, plain)
  if (isBoxedPrimitive(value)) return plain(value.valueOf())
  return Object.fromEntries(Object.entries(value).map(([name, one]) => [name, plain(one, name)]))
}

/** @param {unknown} value */
function isBinary(value) {
  return ArrayBuffer.isView(value) || value instanceof ArrayBuffer
}

/**
 * Compress the bytes, and cut them. A sender keeps only so much for its peers, and the handshakes
 * in a list of sockets are much alike.
 * @param {Buffer} bytes
 * @returns {Buffer[]}
 */
function split(bytes) {
  const packed = deflateSync(bytes, { level: constants.Z_BEST_SPEED })
  const count = Math.ceil(packed.length / PART_BYTES)
  return Array.from({ length: count }, (_, index) => {
    const header = Buffer.alloc(HEADER_BYTES)
    header.writeUInt32BE(index, 0)
    header.writeUInt32BE(count, 4)
    return Buffer.concat([header, packed.subarray(index * PART_BYTES, (index + 1) * PART_BYTES)])
  })
}

/** Reverses `split`. A sender sends all parts of a message in a row. */
class Joiner {
  /** @type {Map<string, Buffer[]>} */
  #unfinished = new Map()

  /**
   * Returns the bytes of a message at its last part, unless another part is missing.
   * @param {string} sender
   * @param {Buffer} part
   * @returns {Buffer | undefined}
   */
  add(sender, part) {
    const [index, count] = [part.readUInt32BE(0), part.readUInt32BE(4)]
    if (index === 0) this.#unfinished.set(sender, [])
    const parts = this.#unfinished.get(sender)
    if (parts?.push(part.subarray(HEADER_BYTES)) !== count) return undefined
    this.#unfinished.delete(sender)
    return inflateSync(Buffer.concat(parts))
  }

  /**
   * Drop the unfinished message of a sender, after a gap.
   * @param {string} sender
   */
  forget(sender) {
    this.#unfinished.delete(sender)
  }
}

exports.Joiner = Joiner
exports.plain = plain
exports.split = split
