'use strict'

const { isPromise, isUint8Array } = require('node:util').types
const { typed } = require('./arguments.js')
const { encode, word } = require('./encoding.js')
const { invalid } = require('./errors.js')

/** @typedef {import('./encoding.js').Word} Word */

/**
 * Collects the changes that a function makes in `Host.batch`.
 * @template {import('./encoding.js').Encoding} [E='utf8']
 */
class Batch {
  #encoding
  /** Keys, each followed by its value. @type {any[]} */
  #writes = []
  #isOver = false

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
    this.#add(word(key), encode(value, this.#encoding))
    return this
  }

  /**
   * Delete a key.
   * @param {Word} key
   */
  delete(key) {
    this.#add(word(key), undefined)
    return this
  }

  /** @param {(string | Uint8Array | undefined)[]} write */
  #add(...write) {
    if (this.#isOver)
      throw invalid(TypeError, 'a batch cannot change after its function has returned')
    // The program can reuse a buffer for its next write.
    this.#writes.push(...write.map((part) => (isUint8Array(part) ? Buffer.from(part) : part)))
  }

  /**
   * The changes that `work` makes, for the addon.
   * @param {(batch: Batch<any>) => void} work
   * @param {import('./encoding.js').Encoding} encoding
   * @returns {any[]}
   */
  static collect(work, encoding) {
    const batch = new Batch(encoding)
    /** @type {unknown} */
    const result = typed('the argument of batch', work, 'function')(batch)
    if (isPromise(result)) {
      throw invalid(TypeError, 'the function for a batch cannot be async: wait before the batch')
    }
    batch.#isOver = true
    return batch.#writes
  }
}

exports.Batch = Batch
