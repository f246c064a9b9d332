'use strict'
// The format of messages between Socket.IO servers. It is MessagePack, so every runtime reads it.

// The build copies the library into the package, so that an installation needs no registry.
const { ExtData, ExtensionCodec, decode, encode } = require('../prebuilt/msgpack.cjs')

/**
 * The values that the library would change or refuse. `write` returns a substitute, and `read`
 * restores the value from it. The index is the type on the wire, so the order must not change.
 * @type {Record<'matches' | 'write' | 'read', (value: any) => unknown>[]}
 */
const EXTENSIONS = [
  { matches: (value) => value === undefined, write: () => null, read: () => undefined },
  { matches: (value) => Object.is(value, -0), write: () => null, read: () => -0 },
  { matches: (value) => typeof value === 'bigint', write: String, read: BigInt },
  { matches: isFragileText, write: JSON.stringify, read: JSON.parse },
  { matches: hasFragileKey, write: Object.entries, read: Object.fromEntries },
  {
    matches: (value) => value instanceof ArrayBuffer,
    write: (buffer) => Buffer.from(buffer),
    read: (bytes) => new Uint8Array(bytes).buffer,
  },
  {
    matches: (value) => ArrayBuffer.isView(value) && !Buffer.isBuffer(value),
    write: (view) => [view[Symbol.toStringTag], bytesOf(view)],
    read: readView,
  },
]

const extensionCodec = new ExtensionCodec()
for (const [type, { read }] of EXTENSIONS.entries()) {
  // The library offers no strings and no numbers to `encode`, so `substitute` does that work.
  extensionCodec.register({ type, encode: () => null, decode: (bytes) => read(unpack(bytes)) })
}

/**
 * UTF-8 has no lone surrogates, and its decoder drops a byte order mark.
 * @param {unknown} value
 */
function isFragileText(value) {
  return typeof value === 'string' && (!value.isWellFormed() || value.startsWith('\ufeff'))
}

/** @param {any} value */
function hasFragileKey(value) {
  if (!isRecord(value)) return false
  return Object.hasOwn(value, '__proto__') || Object.keys(value).some(isFragileText)
}

/** @param {unknown} value */
function isRecord(value) {
  return value instanceof Object && Object.getPrototypeOf(value) === Object.prototype
}

/** @param {ArrayBufferView} view */
function bytesOf({ buffer, byteOffset, byteLength }) {
  return Buffer.from(buffer, byteOffset, byteLength)
}

/** @param {[string, Buffer]} substitute The name of the class, and the bytes. */
function readView([name, bytes]) {
  const View = Reflect.get(globalThis, name)
  if (View !== DataView && !View?.BYTES_PER_ELEMENT) throw new Error(`${name} is no typed array`)
  return new View(new Uint8Array(bytes).buffer)
}

/**
 * Replace each value that needs an extension, at any depth.
 * @param {any} value
 * @returns {unknown}
 */
function substitute(value) {
  const type = EXTENSIONS.findIndex(({ matches }) => matches(value))
  if (type >= 0) return new ExtData(type, pack(EXTENSIONS[type].write(value)))
  if (Array.isArray(value)) return value.map(substitute)
  if (!isRecord(value)) return value
  return Object.fromEntries(Object.entries(value).map(([key, one]) => [key, substitute(one)]))
}

/** @param {unknown} value Its only objects are plain ones, arrays and binary data. */
function pack(value) {
  return bytesOf(encode(substitute(value), { maxDepth: Infinity, initialBufferSize: 64 }))
}

/**
 * @param {Uint8Array} bytes
 * @returns {any}
 */
function unpack(bytes) {
  return decode(bytesOf(bytes), { extensionCodec })
}

/**
 * Whether the bytes start an object with up to 15 keys. The other form that 0.1.5 sends never does.
 * @param {Uint8Array} bytes
 */
function isPackedObject([first]) {
  return first >= 0x80 && first <= 0x8f
}

exports.isPackedObject = isPackedObject
exports.pack = pack
exports.unpack = unpack
