'use strict'
// The part of `node:util` that the package uses. The checks also accept values from other frames.

/**
 * @param {any} value
 * @param {string} tag
 */
const hasTag = (value, tag) => value?.[Symbol.toStringTag] === tag

/** @type {Record<string, (value: unknown) => boolean>} */
exports.types = {
  isNativeError: (value) => value instanceof Error,
  isPromise: (value) => hasTag(value, 'Promise'),
  isSharedArrayBuffer: (value) => hasTag(value, 'SharedArrayBuffer'),
  isUint8Array: (value) => ArrayBuffer.isView(value) && hasTag(value, 'Uint8Array'),
}

/**
 * Show an id or a key.
 * @param {unknown} name
 */
function inspect(name) {
  if (name instanceof Uint8Array) return `<Buffer ${Buffer.from(name).toString('hex')}>`
  return typeof name === 'string' ? `'${JSON.stringify(name).slice(1, -1)}'` : String(name)
}
inspect.custom = Symbol.for('nodejs.util.inspect.custom')

exports.inspect = inspect
