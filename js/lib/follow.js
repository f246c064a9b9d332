'use strict'

const { EventEmitter } = require('node:events')
const { checkOptions, checkSignal } = require('./arguments.js')
const { checkEncoding, encodeName } = require('./encoding.js')
const { PlasmidError, throwIfAborted } = require('./errors.js')
const { readFollower } = require('./follow-changes.js')
const { Link } = require('./follow-link.js')
const { parse } = require('./json.js')
const { native, toBuffer } = require('./native.js')
const { News } = require('./news.js')
const { warnOfUnknownEvent } = require('./unknown.js')
const { waitUntil } = require('./wait.js')

const OPTIONS = ['encoding', 'signal', 'WebSocket', 'protocols']

/** @import { Encoding, Name, Value, Word } from './encoding.js' */
/** @import { Target } from './follow-link.js' */

/**
 * `encoding` is as for a `Host`. `signal` closes the follower.
 * @template {Encoding} [E='utf8']
 * @typedef {import('./follow-link.js').LinkOptions & { encoding?: E, signal?: AbortSignal }}
 *   FollowOptions
 */

/**
 * The events of a follower.
 * @template {Encoding} E
 * @typedef {object} Events
 * @property {[import('./follow-changes.js').FollowerChange<E>]} change A key has changed. All keys
 *   of one message change before the first event.
 * @property {[]} connect The map equals that of the server, and changes arrive at once.
 * @property {[PlasmidError]} disconnect The connection is lost, or an attempt has failed.
 * @property {[string | symbol]} newListener
 */

const EVENTS = ['change', 'connect', 'disconnect']

/**
 * A read-only map of the keys that a server publishes, returned by `follow`. Reads use the local
 * memory. Without a connection, the map keeps its last values, and the follower reconnects. It
 * keeps the process running until it is closed.
 * @template {Encoding} [E='utf8']
 * @extends {EventEmitter<Events<E>>}
 */
class Follower extends EventEmitter {
  /** The addon's handle of this follower. */
  #follower
  #encoding
  #link
  #signal
  #news = new News()
  /** @type {import('./follow-changes.js').Source['readers']} */
  #readers = new Set()
  #isClosed = false
  #hasSynced = false
  /** @type {PlasmidError | undefined} */
  #error
  /** The subjects that have been warned about since the last sync. @type {Set<string>} */
  #warned = new Set()

  /**
   * @param {Target} url
   * @param {FollowOptions<E>} [options]
   */
  constructor(url, options = {}) {
    super()
    const { encoding, signal } = checkOptions(options, OPTIONS)
    this.#encoding = checkEncoding(encoding)
    this.#signal = checkSignal(signal)
    throwIfAborted(signal)
    this.#follower = native.follow(this.#encoding !== 'buffer')
    this.#link = new Link(url, options, {
      onMessage: (message) => this.#receive(message),
      onFailure: (error) => this.#fail(error),
    })
    signal?.addEventListener('abort', this.#onAbort)
    this.on('newListener', (event) => warnOfUnknownEvent(event, EVENTS))
  }

  /** Whether the server's state has arrived on a connection that is still alive. */
  get connected() {
    return this.#link.isSynced
  }

  /** Why the follower is not connected, once a connection or an attempt has failed. */
  get error() {
    return this.#error
  }

  /** The number of keys. @returns {number} */
  get size() {
    return native.followerSize(this.#follower)
  }

  /**
   * The value of a key, or `undefined` if the key does not exist. Keys include the prefix.
   * @template {Encoding} [F=E]
   * @param {Word} key
   * @param {object} [options]
   * @param {F} [options.encoding] Default: the follower's encoding.
   * @returns {Value<F> | undefined}
   */
  get(key, options = {}) {
    const encoding = checkEncoding(checkOptions(options, ['encoding']).encoding ?? this.#encoding)
    return this.#read(key, encoding).value
  }

  /** @param {Word} key */
  has(key) {
    return native.followerGet(this.#follower, encodeName(key), true) !== null
  }

  /** The keys with their values, sorted by key. @returns {[Name<E>, Value<E>][]} */
  entries() {
    return this.#stored().map(([key, value]) => [key, this.#describe(key, value).value])
  }

  /** The sorted keys. @returns {Name<E>[]} */
  keys() {
    return this.#stored().map(([key]) => key)
  }

  /** The values, sorted by key. @returns {Value<E>[]} */
  values() {
    return this.entries().map(([, value]) => value)
  }

  [Symbol.iterator]() {
    return this.entries().values()
  }

  /**
   * Iterate over the changes: `for await (const change of flags.changes())`. The iterator starts
   * with the current keys, and ends when the follower is closed. Nothing is queued for a slow
   * reader: if a key changes several times, the reader gets only the newest value.
   * @param {object} [options]
   * @param {AbortSignal} [options.signal] Ends the loop with an `AbortError`.
   * @returns {import('./reader.js').Reader<import('./follow-changes.js').FollowerChange<E>>}
   */
  changes(options = {}) {
    const { signal } = checkOptions(options, ['signal'])
    /** @type {import('./follow-changes.js').Source} */
    const source = {
      readers: this.#readers,
      news: this.#news,
      keys: () => this.keys(),
      describe: (key) => this.#read(key, this.#encoding),
      isOpen: () => !this.#isClosed,
    }
    return readFollower(source, signal)
  }

  /**
   * Wait until the server's state has arrived for the first time. Before that, the map is empty.
   * The error of a timeout names the last failure. The follower keeps trying after it.
   * @param {object} [options]
   * @param {number} [options.timeout] In milliseconds. Default: no timeout.
   * @param {AbortSignal} [options.signal] Ends the wait with an `AbortError`.
   * @returns {Promise<void>}
   */
  async waitReady(options = {}) {
    const check = (/** @type {boolean} */ isLast) => {
      if (this.#hasSynced) return true
      throwIfAborted(this.#signal)
      if (this.#isClosed) throw new PlasmidError('ERR_PLASMID_CLOSED', 'the follower is closed')
      if (!isLast) return false
      const last = this.#error?.message ?? 'the first attempt to connect is still running'
      const error = new PlasmidError('ERR_PLASMID_TIMED_OUT', `no state has arrived: ${last}`)
      throw Object.assign(error, { cause: this.#error })
    }
    await waitUntil(this.#news, check, checkOptions(options, ['timeout', 'signal']))
  }

  /** Close the connection for good. The keys stay readable. */
  close() {
    this.#isClosed = true
    this.#signal?.removeEventListener('abort', this.#onAbort)
    this.#link.close()
    this.#news.wake()
  }

  /** Close the follower at the end of a block with `await using`. */
  async [Symbol.asyncDispose]() {
    this.close()
  }

  #onAbort = () => this.close()

  /** @returns {[any, any][]} */
  #stored() {
    return native.followerEntries(this.#follower)
  }

  /** @param {Uint8Array} message */
  #receive(message) {
    const [answer, isSynced, changed] = native.followerReceive(this.#follower, message)
    const isNewlySynced = isSynced && !this.connected
    if (isNewlySynced) {
      this.#link.markSynced()
      this.#hasSynced = true
      this.#error = undefined
      this.#warned.clear()
    }
    for (const note of this.#readers) for (const [key, value] of changed) note(key, value !== null)
    this.#news.wake()
    for (const [key, value] of changed) {
      if (this.listenerCount('change') > 0) this.#emit('change', this.#describe(key, value))
    }
    if (isNewlySynced) this.#emit('connect')
    if (answer.length > 0) this.#link.send(toBuffer(answer))
  }

  /** @param {PlasmidError} error */
  #fail(error) {
    native.followerDisconnect(this.#follower)
    // A lost connection is normal. If the next attempt fails too, a person should know.
    if (this.#error) this.#warn('failure', `cannot follow ${error.message}. Trying again`)
    this.#error = error
    this.#emit('disconnect', error)
  }

  /**
   * Returns the change that leads to the current state of a key.
   * @param {Word} key
   * @param {Encoding} encoding
   */
  #read(key, encoding) {
    const value = native.followerGet(this.#follower, encodeName(key), encoding !== 'buffer')
    return this.#describe(key, value, encoding)
  }

  /**
   * Convert a stored value to a change. As in a host, invalid JSON gets `raw` and `error`.
   * @param {any} key
   * @param {string | Buffer | null} value
   * @param {Encoding} encoding
   * @returns {any}
   */
  #describe(key, value, encoding = this.#encoding) {
    if (value === null) return { kind: 'delete', key }
    if (encoding !== 'json') return { kind: 'set', key, value }
    try {
      if (typeof value !== 'string') throw new SyntaxError('the value is not UTF-8')
      return { kind: 'set', key, value: parse(value) }
    } catch (error) {
      const name = JSON.stringify(String(key))
      this.#warn('JSON', `the value of ${name} is not JSON, so it is returned as text or bytes`)
      return { kind: 'set', key, value, raw: Buffer.from(value), error }
    }
  }

  /**
   * @param {keyof Events<E>} event
   * @param {any} values
   */
  #emit(event, ...values) {
    try {
      if (!this.#isClosed) this.emit(event, ...values)
    } catch (error) {
      // Rethrow as an uncaught exception, as for any event listener, without harm to the follower.
      queueMicrotask(() => {
        throw error
      })
    }
  }

  /**
   * @param {string} subject
   * @param {string} text
   */
  #warn(subject, text) {
    if (!this.#warned.has(subject)) process.emitWarning(text, 'PlasmidWarning')
    this.#warned.add(subject)
  }
}

/**
 * Follow the keys that a server shows with `publish`: `const flags = follow('/flags')`.
 * @template {Encoding} [E='utf8']
 * @param {Target} url In a page, it can be relative.
 * @param {FollowOptions<E>} [options]
 * @returns {Follower<E>}
 */
function follow(url, options = {}) {
  return new Follower(url, options)
}

exports.Follower = Follower
exports.follow = follow
