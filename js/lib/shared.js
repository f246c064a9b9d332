'use strict'

const { checkOptions, whole } = require('./arguments.js')
const { checkEncoding, decode, decodeAll, encode, word } = require('./encoding.js')
const { native } = require('./native.js')

/** @typedef {import('./encoding.js').Word} Word */
/** @typedef {import('./encoding.js').Encoding} Encoding */
/**
 * @template {Encoding} E
 * @typedef {import('./encoding.js').Name<E>} Name
 */
/**
 * @template {Encoding} E
 * @typedef {import('./encoding.js').Value<E>} Value
 */

/**
 * The map that all hosts of a cluster share: `host.shared`. Every host can write every key, and the
 * newest write wins at every host. A value stays when its writer leaves.
 *
 * If two hosts write the same key at the same time, one of the two values wins everywhere. There
 * are no locks, and there is no compare-and-set.
 *
 * A host that starts without a file knows no shared key until it has gossiped. So do not write
 * defaults at the start: they would replace the values of the other hosts.
 * @template {Encoding} [E='utf8']
 */
class SharedMap {
  #handle

  /** @param {import('./handle.js').Handle} handle */
  constructor(handle) {
    this.#handle = handle
  }

  /**
   * Set a key. Returns the version of this write.
   * @param {Word} key
   * @param {import('./encoding.js').Input<E>} value
   * @param {object} [options]
   * @param {number} [options.ttl] The value ends after this many milliseconds at every host, also
   *   if this process has crashed.
   * @returns {bigint}
   */
  set(key, value, options = {}) {
    const { ttl } = checkOptions(options)
    return native.sharedSet(
      this.#handle.forChange(),
      word(key),
      encode(value, this.#handle.encoding),
      whole('ttl', ttl),
    )
  }

  /**
   * The value of a key. `undefined`: it has none.
   * @template {Encoding} [F=E]
   * @param {Word} key
   * @param {object} [options]
   * @param {F} [options.encoding] Default: that of the host.
   * @returns {Value<F> | undefined}
   */
  get(key, options = {}) {
    const encoding = checkEncoding(checkOptions(options).encoding ?? this.#handle.encoding)
    return decode(native.sharedGet(this.#handle.host, word(key), encoding !== 'buffer'), encoding)
  }

  /**
   * Delete a key. Returns the version of this write. `undefined`: the key had no value.
   * @param {Word} key
   * @returns {bigint | undefined}
   */
  delete(key) {
    return native.sharedDelete(this.#handle.forChange(), word(key)) ?? undefined
  }

  /**
   * Whether a key has a value.
   * @param {Word} key
   */
  has(key) {
    return native.sharedGet(this.#handle.host, word(key), true) !== null
  }

  /**
   * The number of keys.
   * @returns {number}
   */
  get size() {
    return native.sharedSize(this.#handle.host)
  }

  /**
   * The keys with their values and versions, sorted by key, as they are at this moment.
   * @returns {{ version: bigint, key: Name<E>, value: Value<E> }[]}
   */
  updates() {
    return decodeAll(native.sharedEntries(this.#handle.host), this.#handle.encoding)
  }

  /**
   * The keys with their values, sorted by key, as they are at this moment.
   * @returns {[Name<E>, Value<E>][]}
   */
  entries() {
    return this.updates().map(({ key, value }) => [key, value])
  }

  /** The keys, sorted, as they are at this moment. */
  keys() {
    return this.entries().map(([key]) => key)
  }

  /** The values, sorted by key, as they are at this moment. */
  values() {
    return this.entries().map(([, value]) => value)
  }

  [Symbol.iterator]() {
    return this.entries()[Symbol.iterator]()
  }

  /**
   * The number of writes of other hosts that this host has refused, because one of its limits was
   * reached, or because the writer's clock is wrong.
   * @returns {number}
   */
  get refusals() {
    return native.sharedRefusals(this.#handle.host)
  }

  /**
   * The last of these refusals, as a text that says what to do.
   * @returns {string | undefined}
   */
  get lastRefusal() {
    return native.lastSharedRefusal(this.#handle.host) ?? undefined
  }
}

exports.SharedMap = SharedMap
