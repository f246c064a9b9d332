'use strict'

const { isPromise } = require('node:util').types
const { typed } = require('./arguments.js')
const { encode, word } = require('./encoding.js')
const { invalid } = require('./errors.js')

/** @typedef {import('./encoding.js').Word} Word */

/** Collects the changes that a function makes in `Host.batch`. */
class Batch {
  #encoding
  /** Keys, each followed by its value. @type {any[]} */
  #writes = []

  /** @param {import('./encoding.js').Encoding} encoding */
  constructor(encoding) {
    this.#encoding = encoding
  }

  /**
   * Set a key.
   * @param {Word} key
   * @param {unknown} value
   */
  set(key, value) {
    this.#writes.push(word(key), encode(value, this.#encoding))
    return this
  }

  /**
   * Delete a key.
   * @param {Word} key
   */
  delete(key) {
    this.#writes.push(word(key), undefined)
    return this
  }

  /**
   * The changes that `work` makes, for the native half.
   * @param {(batch: Batch) => void} work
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
    return batch.#writes
  }
}

exports.Batch = Batch
