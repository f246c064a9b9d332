'use strict'

const { isNativeError } = require('node:util').types

/**
 * The error of a call that has failed. Nothing has changed then, unless the code is
 * `ERR_PLASMID_STORE`: the host never writes again, and nobody knows whether its last change is on
 * the disk. Open the file again to continue.
 *
 * Wrong arguments cause a `TypeError` or a `RangeError` instead.
 */
class PlasmidError extends Error {
  /** @type {Record<string, any>} */
  #details

  /**
   * @param {string} code
   * @param {string} message
   * @param {Record<string, string | number>} [details]
   */
  constructor(code, message, details = {}) {
    super(message)
    this.name = 'PlasmidError'
    /** Says what has happened, for programs. The README of this package lists all codes. */
    this.code = code
    this.#details = details
  }

  /** The limit that was crossed, such as `key_bytes`. @returns {string | undefined} */
  get limit() {
    return this.#details.limit
  }

  /** The nearest value that the limit allows. @returns {number | undefined} */
  get max() {
    return this.#details.max
  }

  /** The smallest possible budget, in bytes. @returns {number | undefined} */
  get needed() {
    return this.#details.needed
  }

  /** The number of the system's error. @returns {number | undefined} */
  get errno() {
    return this.#details.errno
  }
}

/**
 * The error for programs. The native half writes the code and the details into the first line of
 * the message.
 * @param {unknown} error
 * @returns {unknown}
 */
function explained(error) {
  // Jest runs programs with an `Error` of their own, so `instanceof` would not work.
  if (!isNativeError(error)) return error
  const parts = /^([A-Z_]+)((?: \w+=\S+)*)\n([^]*)$/.exec(error.message)
  if (!parts) return error
  const [, code, details, message] = parts
  if (code === 'INVALID_ARGUMENT') return invalid(RangeError, message)
  const pairs = [...details.matchAll(/(\w+)=(\S+)/g)].map(([, name, value]) => [
    name,
    /^\d+$/.test(value) ? Number(value) : value,
  ])
  return new PlasmidError(`ERR_PLASMID_${code}`, message, Object.fromEntries(pairs))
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
