'use strict'

const { checkOptions, whole } = require('./arguments.js')
const { Batch } = require('./batch.js')
const { encode, word } = require('./encoding.js')
const { native } = require('./native.js')

/** @typedef {import('./encoding.js').Word} Word */

/**
 * The writing methods of the shared map, as promises: `host.promises.shared`.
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
    const { ttl } = checkOptions(options)
    const text = encode(value, this.#handle.encoding)
    const written = native.sharedSetLater(this.#handle.host, word(key), text, whole('ttl', ttl))
    return BigInt(await this.#handle.changeLater(written))
  }

  /**
   * @param {Word} key
   * @returns {Promise<bigint | undefined>}
   */
  async delete(key) {
    const deleted = native.sharedDeleteLater(this.#handle.host, word(key))
    const version = await this.#handle.changeLater(deleted)
    return version === null ? undefined : BigInt(version)
  }
}

/**
 * The writing methods of a host, as promises: `host.promises`.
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
    const { ttl } = checkOptions(options)
    const text = encode(value, this.#handle.encoding)
    return this.#handle.changeLater(
      native.setLater(this.#handle.host, word(key), text, whole('ttl', ttl)),
    )
  }

  /**
   * @param {Word} key
   * @returns {Promise<number>}
   */
  async delete(key) {
    return this.#handle.changeLater(native.deleteLater(this.#handle.host, word(key)))
  }

  /**
   * @param {(batch: Batch<E>) => void} work
   * @returns {Promise<number>}
   */
  async batch(work) {
    return this.#handle.changeLater(
      native.commitLater(this.#handle.host, Batch.collect(work, this.#handle.encoding)),
    )
  }

  /** The same for the map that every host can write. @returns {SharedPromises<E>} */
  get shared() {
    return new SharedPromises(this.#handle)
  }

  /**
   * @param {number} [now]
   * @returns {Promise<void>}
   */
  async tick(now) {
    return this.#handle.changeLater(native.tickLater(this.#handle.host, whole('now', now)))
  }

  /** @returns {Promise<void>} */
  async close() {
    return this.#handle.changeLater(native.closeLater(this.#handle.host))
  }
}

exports.HostPromises = HostPromises
