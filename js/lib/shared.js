'use strict'

const { checkInteger, checkOptions } = require('./arguments.js')
const { decode, decodeUpdates } = require('./decode.js')
const { checkEncoding, encode, encodeName } = require('./encoding.js')
const { Live } = require('./live.js')
const { native } = require('./native.js')

/** @import { Encoding, Name, Value, Word } from './encoding.js' */

/**
 * The map that all hosts of a cluster share: `host.shared`. Every host can write every key, and the
 * newest write wins at every host. A value stays when its writer leaves.
 *
 * If two hosts write the same key at the same time, one of the two values wins everywhere. There
 * are no locks, and there is no compare-and-set.
 *
 * A host that starts without a file has no shared keys until it has gossiped. Do not write defaults
 * at startup: they would overwrite the cluster's current values.
 * @template {Encoding} [E='utf8']
 */
class SharedMap {
  #handle

  /** @param {import('./handle.js').Handle} handle */
  constructor(handle) {
    this.#handle = handle
  }

  /**
   * Return a live view of the shared keys with a prefix.
   * @param {Word} prefix
   * @returns {Live<E>}
   */
  live(prefix) {
    return new Live(this.#handle, prefix, true)
  }

  /**
   * Set a key. Returns the version of this write.
   * @param {Word} key
   * @param {import('./encoding.js').Input<E>} value
   * @param {object} [options]
   * @param {number} [options.ttl] The value expires on all hosts after this many milliseconds, even
   *   if this process has crashed.
   * @returns {bigint}
   */
  set(key, value, options = {}) {
    const { ttl } = checkOptions(options, ['ttl'])
    return native.sharedSet(
      this.#handle.forChange(),
      encodeName(key),
      encode(value, this.#handle.encoding),
      checkInteger('ttl', ttl),
    )
  }

  /**
   * The value of a key, or `undefined` if the key does not exist.
   * @template {Encoding} [F=E]
   * @param {Word} key
   * @param {object} [options]
   * @param {F} [options.encoding] Default: the host's encoding.
   * @returns {Value<F> | undefined}
   */
  get(key, options = {}) {
    const encoding = checkEncoding(
      checkOptions(options, ['encoding']).encoding ?? this.#handle.encoding,
    )
    const value = native.sharedGet(this.#handle.host, encodeName(key), encoding !== 'buffer')
    return decode(this.#handle, key, value, encoding)
  }

  /**
   * Delete a key. Returns the version of this write, or `undefined` if the key has no value here.
   * A node writes the delete in either case, because the value may not have arrived yet.
   * @param {Word} key
   * @returns {bigint | undefined}
   */
  delete(key) {
    return native.sharedDelete(this.#handle.forChange(), encodeName(key)) ?? undefined
  }

  /**
   * Whether a key has a value.
   * @param {Word} key
   */
  has(key) {
    return native.sharedHas(this.#handle.host, encodeName(key))
  }

  /**
   * The milliseconds until the value of a key expires. It is `undefined` if the value has no TTL,
   * or if the key has no value. `has` tells these two apart.
   * @param {Word} key
   * @returns {number | undefined}
   */
  ttl(key) {
    const ttl = native.sharedTtl(this.#handle.host, encodeName(key))
    return ttl === null ? undefined : Number(ttl)
  }

  /**
   * The number of keys.
   * @returns {number}
   */
  get size() {
    return native.sharedSize(this.#handle.host)
  }

  /**
   * A snapshot of the keys with their values and versions, sorted by key.
   * @returns {({ version: bigint, key: Name<E>, value: Value<E> } &
   *   import('./encoding.js').Invalid)[]}
   */
  updates() {
    return decodeUpdates(this.#handle, native.sharedEntries(this.#handle.host))
  }

  /**
   * A snapshot of the keys with their values, sorted by key.
   * @returns {[Name<E>, Value<E>][]}
   */
  entries() {
    return this.updates().map(({ key, value }) => [key, value])
  }

  /** A snapshot of the keys, sorted. */
  keys() {
    return this.entries().map(([key]) => key)
  }

  /** A snapshot of the values, sorted by key. */
  values() {
    return this.entries().map(([, value]) => value)
  }

  [Symbol.iterator]() {
    return this.entries()[Symbol.iterator]()
  }

  /**
   * The number of live keys that this host has forgotten, because 65,536 writes from a clock that
   * is ahead have ended their TTLs.
   *
   * @returns {number}
   */
  get dropped() {
    return native.sharedDropped(this.#handle.host)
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
   * A description of the last refused write to the shared map, with a suggested fix.
   * @returns {string | undefined}
   */
  get lastRefusal() {
    return native.lastSharedRefusal(this.#handle.host) ?? undefined
  }
}

exports.SharedMap = SharedMap
