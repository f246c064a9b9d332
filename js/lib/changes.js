'use strict'

const { setImmediate } = require('node:timers/promises')
const { bytes, checkSignal } = require('./arguments.js')
const { decode, optional } = require('./encoding.js')
const { throwIfAborted } = require('./errors.js')
const { native, unpack } = require('./native.js')

/** @typedef {import('./encoding.js').Encoding} Encoding */
/** @typedef {import('./handle.js').Handle} Handle */
/**
 * @template {Encoding} E
 * @typedef {import('./encoding.js').Name<E>} Name
 */
/**
 * @template {Encoding} E
 * @typedef {import('./encoding.js').Value<E>} Value
 */

/** The most changes in memory for a reader. Each of them can have a value of a megabyte. */
const PAGE = 64

/**
 * Something that has changed.
 *
 * - `set`: a key has a new value.
 * - `delete`: a key was deleted.
 * - `join`: the host has learnt about the participant, or the participant has come back.
 * - `leave`, `evict`: the participant is gone, and so are all its keys.
 * - `replace`: forget all keys of the participant. Those that it has now follow as `set`.
 * - `suspect`: another host cannot reach the participant.
 * - `fail`: several hosts cannot reach the participant. Its process has probably ended.
 * - `stop`: the participant was stopped on purpose. It can come back.
 * - `recover`: the participant is alive again, or it has never failed.
 * - `conflict`: another process writes, or wrote, under the id of this host.
 * - `reset`: forget everything. All that the host holds follows. This happens if the host cannot
 *   continue from the cursor.
 *
 * @template {Encoding} [E='utf8']
 * @typedef {Origin<E> & (KeySet<E> | KeyDeleted<E> | ParticipantChanged)} Change
 */

/**
 * The fields that every change has.
 * @template {Encoding} E
 * @typedef {object} Origin
 * @property {Name<E>} participant The owner of the key. If the key is shared, its last writer.
 * @property {number | bigint} version The versions of shared keys are bigints.
 * @property {bigint} generation
 * @property {boolean} shared Whether the key belongs to the shared map.
 */
/**
 * @template {Encoding} E
 * @typedef {{ kind: 'set', key: Name<E>, value: Value<E> }} KeySet
 */
/**
 * @template {Encoding} E
 * @typedef {{ kind: 'delete', key: Name<E>, value?: undefined }} KeyDeleted
 */
/**
 * @typedef {object} ParticipantChanged
 * @property {'join' | 'leave' | 'evict' | 'replace' | 'suspect' | 'fail' | 'stop' | 'recover' |
 *   'conflict' | 'reset'} kind
 * @property {undefined} [key]
 * @property {undefined} [value]
 */

/**
 * Selects changes.
 * @typedef {object} ChangesOptions
 * @property {import('./encoding.js').Word} [prefix] Only keys that begin with this. Changes of
 *   participants are always included.
 * @property {import('./encoding.js').Word} [participant] Only this participant, and the shared
 *   keys that it has written last.
 * @property {Uint8Array} [cursor] Continue here. Without a cursor, the changes begin with
 *   everything that the host holds.
 * @property {AbortSignal} [signal] Ends the loop with an `AbortError`.
 */

/**
 * Check the options that select changes.
 * @param {ChangesOptions} options
 * @returns {ChangesOptions}
 */
function select({ cursor, prefix, participant }) {
  return {
    cursor: cursor === undefined ? undefined : bytes('cursor', cursor),
    prefix: optional(prefix),
    participant: optional(participant),
  }
}

/**
 * Read some changes. Returns them, and the cursor after them.
 * @param {Handle} handle
 * @param {ChangesOptions} selection The result of `select`.
 * @param {number | bigint | undefined} limit
 * @returns {{ changes: any[], cursor: Buffer }}
 */
function read({ host, encoding }, { cursor, prefix, participant }, limit) {
  const page = native.changes(host, cursor, limit, prefix, participant)
  for (const change of page.changes) {
    if (change.kind === 'set') change.value = decode(change.value, encoding)
  }
  return { changes: page.changes, cursor: unpack(page.cursor) }
}

/**
 * The changes of a host, as an async generator for `for await`. `Host.changes` makes it.
 * @template {Encoding} [E='utf8']
 */
class Changes {
  #handle
  #selection
  #changes
  #isStopped = false

  /**
   * @param {Handle} handle
   * @param {ChangesOptions} options
   */
  constructor(handle, options) {
    this.#handle = handle
    this.#selection = select(options)
    this.#changes = this.#follow(checkSignal(options.signal))
  }

  /**
   * The position from which `changes({ cursor })` continues this loop. The new loop can repeat the
   * last changes of this one, but it misses none.
   */
  get cursor() {
    return this.#selection.cursor
  }

  /**
   * @param {AbortSignal} [signal]
   * @returns {AsyncGenerator<Change<E>, undefined>}
   */
  async *#follow(signal) {
    while (!this.#isStopped) {
      throwIfAborted(signal)
      // Ask before reading: the thread of a node can make a last change and close in between.
      const isOpen = native.isOpen(this.#handle.host)
      const { changes, cursor } = read(this.#handle, this.#selection, PAGE)
      for (const change of changes) {
        yield change
        throwIfAborted(signal)
      }
      this.#selection.cursor = cursor
      // Let the rest of the program run between two pages.
      if (changes.length > 0) await setImmediate()
      else if (isOpen) await this.#handle.news.wait(signal)
      else return
    }
  }

  #stop() {
    this.#isStopped = true
    this.#handle.news.wake()
  }

  next() {
    return this.#changes.next()
  }

  /** End the loop, also while it waits. */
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

exports.Changes = Changes
exports.read = read
exports.select = select
