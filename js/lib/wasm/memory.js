'use strict'
// Reads and writes the memory of the WebAssembly module.
//
// Addresses and lengths arrive as signed 32-bit integers, so those above 2 GiB are negative. The
// shift `>>>` makes them unsigned. The module aligns each number to its size.

/** @type {WebAssembly.Memory} */
let memory
let u8 = new Uint8Array()
let u32 = new Uint32Array()
let f64 = new Float64Array()

/** @param {WebAssembly.Memory} given */
function useMemory(given) {
  memory = given
}

/** Replace the views. They become empty whenever the memory grows, which any call can cause. */
function renewViews() {
  u8 = new Uint8Array(memory.buffer)
  u32 = new Uint32Array(memory.buffer)
  f64 = new Float64Array(memory.buffer)
}

/** The whole memory. The view is valid until the module runs again. */
function allBytes() {
  if (u8[0] === undefined) renewViews()
  return u8
}

/**
 * A part of the memory. The view is valid until the module runs again.
 * @param {number} address
 * @param {number} length
 */
function bytesAt(address, length) {
  return allBytes().subarray(address >>> 0, (address >>> 0) + (length >>> 0))
}

/**
 * Copy a part of the memory into a new `Buffer`.
 * @param {number} address
 * @param {number} length
 */
function copyBytes(address, length) {
  const copy = Buffer.allocUnsafe(length)
  copy.set(bytesAt(address, length))
  return copy
}

/** @param {number} address */
function readU32(address) {
  allBytes()
  return u32[address >>> 2]
}

/**
 * Write a result, unless `address` is null: the caller then does not want it.
 * @param {number} address
 * @param {number} number
 */
function writeU32(address, number) {
  allBytes()
  if (address !== 0) u32[address >>> 2] = number
}

/**
 * @param {number} address
 * @param {number} number
 */
function writeF64(address, number) {
  allBytes()
  f64[address >>> 3] = number
}

/**
 * @param {number} address
 * @param {boolean} flag
 */
function writeBool(address, flag) {
  allBytes()[address >>> 0] = Number(flag)
}

exports.allBytes = allBytes
exports.bytesAt = bytesAt
exports.copyBytes = copyBytes
exports.readU32 = readU32
exports.useMemory = useMemory
exports.writeBool = writeBool
exports.writeF64 = writeF64
exports.writeU32 = writeU32
