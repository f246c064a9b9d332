'use strict'

const { isNativeError } = require('node:util').types

/**
 * @typedef {'MALFORMED' | 'FOREIGN' | 'UNSEALED' | 'UNKNOWN_SECRET' | 'LIMIT' | 'BUDGET' |
 *   'CONFLICT' | 'LEFT' | 'CLOSED' | 'UNKNOWN_PARTICIPANT' | 'OWN_PARTICIPANT' | 'STORE' |
 *   'IN_USE' | 'DAMAGED' | 'ADDRESS' | 'TIMED_OUT' | 'INVALID_SECRET' | 'SYSTEM' | 'PLATFORM' |
 *   'UNCONFIRMED' | 'INTERNAL'} Reason
 */
/** @typedef {`ERR_PLASMID_${Reason}`} ErrorCode */

/**
 * The error thrown by a failed call. The call has changed nothing, unless the code is
 * `ERR_PLASMID_STORE`. In that case the last change may or may not be on disk, and the host refuses
 * writes. It recovers from a shortage of space or descriptors. Otherwise reopen the file.
 *
 * Invalid arguments cause a `TypeError` or a `RangeError` instead.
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
      /** The name of the violated limit, such as `keyBytes`. */
      this.limit = limit
      /** The allowed value that is closest to the refused one: usually the maximum. */
      this.max = Number(max)
    }
    if (needed) {
      /** The minimum budget for the call, in bytes. */
      this.needed = Number(needed)
    }
    if (errno) {
      /** The operating system's error number. It is negative, as in Node.js errors. */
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
function convertError(error) {
  // Jest runs tests in a VM context with its own `Error` class, so `instanceof` would fail.
  if (!isNativeError(error)) return error
  const parts = /^([A-Z_]+)((?: \w+=\S+)*)\n([^]*)$/.exec(error.message)
  if (!parts) return error
  const [, code, pairs, message] = parts
  if (code === 'INVALID_ARGUMENT') return argumentError(RangeError, message)
  const details = Object.fromEntries(pairs.split(' ').map((pair) => pair.split('=')))
  return new PlasmidError(/** @type {ErrorCode} */ (`ERR_PLASMID_${code}`), message, details)
}

/**
 * Create the error for an invalid argument, with the standard Node.js error code.
 * @param {typeof TypeError | typeof RangeError} Class
 * @param {string} message
 */
function argumentError(Class, message) {
  const code = Class === TypeError ? 'ERR_INVALID_ARG_TYPE' : 'ERR_OUT_OF_RANGE'
  return Object.assign(new Class(message), { code })
}

/**
 * Throw a Node.js-style `AbortError` if `signal` is aborted.
 * @param {AbortSignal | undefined} signal
 */
function throwIfAborted(signal) {
  if (!signal?.aborted) return
  const error = new Error('The operation was aborted', { cause: signal.reason })
  throw Object.assign(error, { name: 'AbortError', code: 'ABORT_ERR' })
}

exports.PlasmidError = PlasmidError
exports.argumentError = argumentError
exports.convertError = convertError
exports.throwIfAborted = throwIfAborted
