'use strict'

const { throwIfAborted } = require('./errors.js')

/** @typedef {import('./encoding.js').Encoding} Encoding */
/** @typedef {string | Buffer} Key */

/**
 * A change of a follower's map: a key has a new value, or is gone.
 * @template {Encoding} [E='utf8']
 * @typedef {import('./encoding.js').Invalid &
 *   (import('./changes.js').KeySet<E> | import('./changes.js').KeyDeleted<E>)} FollowerChange
 */

/**
 * What an iterator needs from its follower.
 * @typedef {object} Source
 * @property {Set<(key: Key, exists: boolean) => void>} readers They are told of each changed key.
 * @property {import('./news.js').News} news
 * @property {() => Key[]} keys
 * @property {(key: Key) => any} describe Returns the change that leads to the key's current state.
 * @property {() => boolean} isClosed
 */

/**
 * Convert a key to a string, because a `Map` compares buffers by identity.
 * @param {Key} key
 */
const idOf = (key) => (typeof key === 'string' ? key : key.toString('latin1'))

/**
 * An async iterator over the changes of a follower, returned by `Follower.changes`.
 * @template {Encoding} [E='utf8']
 */
class FollowerChanges {
  #source
  #changes
  #isStopped = false
  /** The keys to report. Their values are read only then. @type {Map<string, Key>} */
  #pending = new Map()
  /** The keys that the reader believes to exist. @type {Set<string>} */
  #known = new Set()

  /**
   * @param {Source} source
   * @param {AbortSignal | undefined} signal
   */
  constructor(source, signal) {
    this.#source = source
    this.#changes = this.#follow(signal)
  }

  /** @type {(key: Key, exists: boolean) => void} */
  #note = (key, exists) => {
    const id = idOf(key)
    // A key that came and went unseen leaves nothing behind, so a slow reader needs no queue.
    if (exists || this.#known.has(id)) this.#pending.set(id, key)
    else this.#pending.delete(id)
  }

  /**
   * @param {AbortSignal | undefined} signal
   * @returns {AsyncGenerator<FollowerChange<E>, undefined>}
   */
  async *#follow(signal) {
    const { readers, news, keys, describe, isClosed } = this.#source
    for (const key of keys()) this.#note(key, true)
    readers.add(this.#note)
    try {
      while (!this.#isStopped) {
        throwIfAborted(signal)
        // This loop also visits the keys that are added meanwhile.
        for (const [id, key] of this.#pending) {
          const change = describe(key)
          this.#pending.delete(id)
          if (change.kind === 'set') this.#known.add(id)
          else this.#known.delete(id)
          yield change
          throwIfAborted(signal)
        }
        if (isClosed()) return
        await news.wait(signal)
      }
    } finally {
      readers.delete(this.#note)
    }
  }

  #stop() {
    this.#isStopped = true
    this.#source.news.wake()
  }

  next() {
    return this.#changes.next()
  }

  /** Stop the iterator, even if it is waiting for a change. */
  return() {
    this.#stop()
    return this.#changes.return(undefined)
  }

  /** @param {unknown} error */
  throw(error) {
    this.#stop()
    return this.#changes.throw(error)
  }

  [Symbol.asyncIterator]() {
    return this
  }

  async [Symbol.asyncDispose]() {
    await this.return()
  }
}

exports.FollowerChanges = FollowerChanges
