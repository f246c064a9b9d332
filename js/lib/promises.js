'use strict'

const { checkInteger, checkOptions } = require('./arguments.js')
const { Batch } = require('./batch.js')
const { encode, encodeName } = require('./encoding.js')
const { native } = require('./native.js')

/** @import { Word } from './encoding.js' */

/**
 * Asynchronous writes to the shared map: `host.promises.shared`.
 * @template {import('./encoding.js').Encoding} [E='utf8']
 */
class SharedPromises {
  #handle

  /** @param {import('./handle.js').Handle} handle */
  constructor(handle) {
    this.#handle = handle
  }

  /**
   * @param {Word} key
   * @param {import('./encoding.js').Input<E>} value
   * @param {{ ttl?: number }} [options]
   * @returns {Promise<bigint>}
   */
  async set(key, value, options = {}) {
    const { ttl } = checkOptions(options, ['ttl'])
    const text = encode(value, this.#handle.encoding)
    const written = native.sharedSetLater(
      this.#handle.host,
      encodeName(key),
      text,
      checkInteger('ttl', ttl),
    )
    return BigInt(await this.#handle.wakeAfter(written))
  }

  /**
   * @param {Word} key
   * @returns {Promise<bigint | undefined>}
   */
  async delete(key) {
    const deleted = native.sharedDeleteLater(this.#handle.host, encodeName(key))
    const version = await this.#handle.wakeAfter(deleted)
    return version === null ? undefined : BigInt(version)
  }
}

/**
 * Asynchronous versions of the methods that change a host: `host.promises`.
 * @template {import('./encoding.js').Encoding} [E='utf8']
 */
class HostPromises {
  #handle

  /** @param {import('./handle.js').Handle} handle */
  constructor(handle) {
    this.#handle = handle
  }

  /**
   * @param {Word} key
   * @param {import('./encoding.js').Input<E>} value
   * @param {{ ttl?: number }} [options]
   * @returns {Promise<number>}
   */
  async set(key, value, options = {}) {
    const { ttl } = checkOptions(options, ['ttl'])
    const text = encode(value, this.#handle.encoding)
    return this.#handle.wakeAfter(
      native.setLater(this.#handle.host, encodeName(key), text, checkInteger('ttl', ttl)),
    )
  }

  /**
   * @param {Word} key
   * @returns {Promise<number>}
   */
  async delete(key) {
    return this.#handle.wakeAfter(native.deleteLater(this.#handle.host, encodeName(key)))
  }

  /**
   * @param {(batch: Batch<E>) => void} work
   * @returns {Promise<number>}
   */
  async batch(work) {
    return this.#handle.wakeAfter(
      native.commitLater(this.#handle.host, Batch.collect(work, this.#handle.encoding)),
    )
  }

  /** Asynchronous writes to the shared map. @returns {SharedPromises<E>} */
  get shared() {
    return new SharedPromises(this.#handle)
  }

  /**
   * @param {number} [now]
   * @returns {Promise<void>}
   */
  async tick(now) {
    return this.#handle.wakeAfter(native.tickLater(this.#handle.host, checkInteger('now', now)))
  }

  /** @returns {Promise<void>} */
  async close() {
    return this.#handle.wakeAfter(native.closeLater(this.#handle.host))
  }
}

exports.HostPromises = HostPromises
