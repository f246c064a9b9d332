'use strict'

const { isPromise, isUint8Array } = require('node:util').types
const { checkType } = require('./arguments.js')
const { encode, encodeName } = require('./encoding.js')
const { argumentError } = require('./errors.js')

/** @import { Word } from './encoding.js' */

/**
 * The writes of one atomic batch. `Host.batch` passes this object to its callback.
 * @template {import('./encoding.js').Encoding} [E='utf8']
 */
class Batch {
  #encoding
  /** Alternating keys and values. An `undefined` value deletes its key. @type {any[]} */
  #writes = []
  #isClosed = false

  /** @param {import('./encoding.js').Encoding} encoding */
  constructor(encoding) {
    this.#encoding = encoding
  }

  /**
   * Set a key.
   * @param {Word} key
   * @param {import('./encoding.js').Input<E>} value
   */
  set(key, value) {
    this.#add(encodeName(key), encode(value, this.#encoding))
    return this
  }

  /**
   * Delete a key.
   * @param {Word} key
   */
  delete(key) {
    this.#add(encodeName(key), undefined)
    return this
  }

  /** @param {(string | Uint8Array | undefined)[]} write */
  #add(...write) {
    if (this.#isClosed)
      throw argumentError(TypeError, 'a batch cannot change after its function has returned')
    // Copy buffers, because the caller may reuse them for the next write.
    this.#writes.push(...write.map((part) => (isUint8Array(part) ? Buffer.from(part) : part)))
  }

  /**
   * Call `work` with a new batch, and return its writes in the addon's format.
   * @param {(batch: Batch<any>) => void} work
   * @param {import('./encoding.js').Encoding} encoding
   * @returns {any[]}
   */
  static collect(work, encoding) {
    const batch = new Batch(encoding)
    /** @type {unknown} */
    const result = checkType('the argument of batch', work, 'function')(batch)
    if (isPromise(result)) {
      throw argumentError(
        TypeError,
        'the function for a batch cannot be async: wait before the batch',
      )
    }
    batch.#isClosed = true
    return batch.#writes
  }
}

exports.Batch = Batch
