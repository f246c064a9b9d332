'use strict'

const { isNativeError } = require('node:util').types

/**
 * @typedef {'MALFORMED' | 'FOREIGN' | 'UNSEALED' | 'UNKNOWN_SECRET' | 'LIMIT' | 'BUDGET' |
 *   'CONFLICT' | 'LEFT' | 'CLOSED' | 'UNKNOWN_PARTICIPANT' | 'OWN_PARTICIPANT' | 'STORE' |
 *   'IN_USE' | 'DAMAGED' | 'ADDRESS' | 'TIMED_OUT' | 'INVALID_SECRET' | 'SYSTEM' | 'PLATFORM' |
 *   'INTERNAL'} Reason
 */
/** @typedef {`ERR_PLASMID_${Reason}`} ErrorCode */

/**
 * The error of a call that has failed. Nothing has changed then, unless the code is
 * `ERR_PLASMID_STORE`: the host never writes again, and nobody knows whether its last change is on
 * the disk. Open the file again to continue.
 *
 * Wrong arguments cause a `TypeError` or a `RangeError` instead.
 */
class PlasmidError extends Error {
  /**
   * @param {ErrorCode} code
   * @param {string} message
   * @param {Record<string, string>} [details]
   */
  constructor(code, message, { limit, max, needed, errno } = {}) {
    super(message)
    this.name = 'PlasmidError'
    /** The kind of error. The README of this package explains all codes. */
    this.code = code
    if (limit) {
      /** The limit that was crossed, such as `keyBytes`. */
      this.limit = limit
      /** The nearest value that the limit allows. */
      this.max = Number(max)
    }
    if (needed) {
      /** The smallest possible budget, in bytes. */
      this.needed = Number(needed)
    }
    if (errno) {
      /** The number of the system's error. It is negative, as in the errors of Node.js. */
      this.errno = -Number(errno)
    }
  }
}

/**
 * Convert an error of the addon to a `PlasmidError`. The addon writes the code and the details into
 * the first line of the message.
 * @param {unknown} error
 * @returns {unknown}
 */
function explained(error) {
  // Jest runs programs with an `Error` of their own, so `instanceof` would not work.
  if (!isNativeError(error)) return error
  // Spell a limit as its option is spelled: `keyBytes` for `key_bytes`.
  const text = error.message.startsWith('LIMIT ')
    ? error.message.replace(/_(\w)/g, (_, letter) => letter.toUpperCase())
    : error.message
  const parts = /^([A-Z_]+)((?: \w+=\S+)*)\n([^]*)$/.exec(text)
  if (!parts) return error
  const [, code, pairs, message] = parts
  if (code === 'INVALID_ARGUMENT') return invalid(RangeError, message)
  const details = Object.fromEntries(pairs.split(' ').map((pair) => pair.split('=')))
  return new PlasmidError(/** @type {ErrorCode} */ (`ERR_PLASMID_${code}`), message, details)
}

/**
 * The error for a wrong argument, with the code that Node.js uses.
 * @param {typeof TypeError | typeof RangeError} Class
 * @param {string} message
 */
function invalid(Class, message) {
  const code = Class === TypeError ? 'ERR_INVALID_ARG_TYPE' : 'ERR_OUT_OF_RANGE'
  return Object.assign(new Class(message), { code })
}

/**
 * Throw the error that Node.js throws for an aborted signal.
 * @param {AbortSignal | undefined} signal
 */
function throwIfAborted(signal) {
  if (!signal?.aborted) return
  const error = new Error('The operation was aborted', { cause: signal.reason })
  throw Object.assign(error, { name: 'AbortError', code: 'ABORT_ERR' })
}

exports.PlasmidError = PlasmidError
exports.explained = explained
exports.invalid = invalid
exports.throwIfAborted = throwIfAborted
