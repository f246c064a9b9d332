'use strict'

const { checkInteger, checkOptions } = require('./arguments.js')
const { decode, decodeAll } = require('./decode.js')
const { encodeName } = require('./encoding.js')
const { native } = require('./native.js')
const { Reader, sourceOf } = require('./reader.js')

/** @import { Encoding, Name, Value, Word } from './encoding.js' */

/**
 * One key of a view. The key includes the prefix. A shared key has no `member`.
 * @template {Encoding} [E='utf8']
 * @typedef {{ member?: Name<E>, key: Name<E>, value: Value<E> } &
 *   import('./encoding.js').Invalid} LiveEntry
 */

/**
 * The difference between two states of a view. It is never empty.
 * @template {Encoding} [E='utf8']
 * @typedef {object} Diff
 * @property {LiveEntry<E>[]} added
 * @property {(LiveEntry<E> & { oldValue: Value<E> })[]} changed
 * @property {LiveEntry<E>[]} removed The entries that are gone, with their last values.
 */

/**
 * The current keys with a prefix, returned by `host.live` and `host.shared.live`. Each call sees
 * the host at one moment, so a batch appears at once.
 * @template {Encoding} [E='utf8']
 */
class Live {
  #handle
  #live
  #isShared

  /**
   * @param {import('./handle.js').Handle} handle
   * @param {Word} prefix
   * @param {boolean} isShared
   */
  constructor(handle, prefix, isShared) {
    this.#handle = handle
    this.#isShared = isShared
    this.#live = native.live(handle.host, encodeName(prefix, 'prefix'), isShared)
  }

  /**
   * Return all entries, sorted by member and then by key.
   * @returns {LiveEntry<E>[]}
   */
  entries() {
    return decodeAll(this.#handle, native.liveEntries(this.#handle.host, this.#live))
  }

  /**
   * Return the value of a key, which includes the prefix.
   * @param {Word} key
   * @param {{ member?: Word }} [options] A view of own keys needs the `member`.
   * @returns {Value<E> | undefined}
   */
  get(key, options = {}) {
    const { member = this.#isShared ? '' : undefined } = checkOptions(options, ['member'])
    const id = encodeName(member, 'member')
    const value = native.liveGet(this.#handle.host, this.#live, id, encodeName(key))
    return decode(this.#handle, key, value)
  }

  /**
   * Return the first of the `owners` of `key`.
   * @param {Word} key
   * @returns {Name<E> | undefined}
   */
  owner(key) {
    return this.owners(key, 1)[0]
  }

  /**
   * Choose among the members that have a key in this view. Hosts that see the same members choose
   * the same ones. This is no lock: a partition has an owner on each side.
   * @param {Word} key Any name, such as that of a job.
   * @param {number} [count] The most members to choose. Default: all.
   * @returns {Name<E>[]}
   */
  owners(key, count = Number.MAX_SAFE_INTEGER) {
    const most = checkInteger('count', count)
    return native.liveOwners(this.#handle.host, this.#live, encodeName(key), most)
  }

  /**
   * Iterate over the differences with `for await`, until the host is closed. The first one adds all
   * entries. A slow reader gets one difference for all that it has missed.
   * @param {{ signal?: AbortSignal }} [options]
   * @returns {Reader<Diff<E>>}
   */
  diffs(options = {}) {
    const { signal } = checkOptions(options, ['signal'])
    const [handle, diffs] = [this.#handle, native.liveDiffs(this.#live)]
    /** @param {Diff<any>} diff */
    const convert = (diff) => {
      for (const entries of Object.values(diff)) decodeAll(handle, entries)
      for (const entry of diff.changed) entry.oldValue = decode(handle, entry.key, entry.oldValue)
      return diff
    }
    const read = () => native.takeDiffs(handle.host, diffs).map(convert)
    const source = sourceOf(handle, () => native.diffsNews(diffs))
    return new Reader(source, read, signal, () => native.freeDiffs(diffs))
  }

  [Symbol.iterator]() {
    return this.entries().values()
  }
}

exports.Live = Live
