'use strict'

const { Reader } = require('./reader.js')

/** @import { Encoding } from './encoding.js' */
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
 * @property {() => boolean} isOpen
 */

/**
 * Convert a key to a string, because a `Map` compares buffers by identity.
 * @param {Key} key
 */
const idOf = (key) => (typeof key === 'string' ? key : key.toString('latin1'))

/**
 * Start a reader of the changes of a follower.
 * @param {Source} source
 * @param {AbortSignal | undefined} signal
 * @returns {Reader<any>}
 */
function readFollower(source, signal) {
  /** The keys to report. Their values are read only then. @type {Map<string, Key>} */
  const pending = new Map()
  /** The keys that the reader believes to exist. @type {Set<string>} */
  const known = new Set()

  /** @type {(key: Key, exists: boolean) => void} */
  function note(key, exists) {
    const id = idOf(key)
    // A key that came and went unseen leaves nothing behind, so a slow reader needs no queue.
    if (exists || known.has(id)) pending.set(id, key)
    else pending.delete(id)
  }

  function* read() {
    if (!source.readers.has(note)) {
      for (const key of source.keys()) note(key, true)
      source.readers.add(note)
    }
    // This loop also visits the keys that are added meanwhile.
    for (const [id, key] of pending) {
      const change = source.describe(key)
      pending.delete(id)
      if (change.kind === 'set') known.add(id)
      else known.delete(id)
      yield change
    }
  }

  const { news, isOpen } = source
  const waiting = { isOpen, wait: news.wait.bind(news), stop: () => news.wake() }
  return new Reader(waiting, read, signal, () => source.readers.delete(note))
}

exports.readFollower = readFollower
