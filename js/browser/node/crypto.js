'use strict'
// The part of `node:crypto` that the package uses.

/** Return a UUID of version 4. Pages that are served over HTTP lack `crypto.randomUUID`. */
function randomUUID() {
  const bytes = crypto.getRandomValues(Buffer.alloc(16))
  bytes[6] = 0x40 | (bytes[6] & 0x0f)
  bytes[8] = 0x80 | (bytes[8] & 0x3f)
  return bytes.toString('hex').replace(/(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-')
}

exports.randomUUID = randomUUID
