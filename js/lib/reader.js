'use strict'

const { setImmediate } = require('node:timers/promises')
const { checkSignal } = require('./arguments.js')
const { throwIfAborted } = require('./errors.js')
const { native } = require('./native.js')

/**
 * What a reader waits for.
 * @typedef {object} Source
 * @property {() => boolean} isOpen
 * @property {(signal?: AbortSignal) => Promise<void>} wait
 * @property {() => void} stop Ends the wait for good.
 */

/**
 * Return a source that wakes a reader of a host only for its own changes.
 * @param {import('./handle.js').Handle} handle
 * @param {() => unknown} open Returns the addon's handle for those changes.
 * @returns {Source}
 */
function sourceOf({ host, news }, open) {
  /** @type {unknown} */
  let own
  const ticket = news.newTicket()
  return {
    isOpen: () => native.isOpen(host),
    wait: (signal) => news.waitFor((own ??= open()), ticket, signal),
    stop() {
      news.endWait(ticket)
      if (own) native.freeNews(own)
    },
  }
}

/**
 * An async iterator that reads from a host or a follower, and ends when that closes.
 * @template T
 */
class Reader {
  #source
  #items
  #free
  #isStopped = false

  /**
   * @param {Source} source
   * @param {() => Iterable<T>} read Returns the next items, or none if there are none now.
   * @param {AbortSignal} [signal]
   * @param {() => void} [free] Runs when the reader stops early. It can run several times.
   */
  constructor(source, read, signal, free = () => {}) {
    this.#source = source
    this.#free = free
    this.#items = this.#follow(read, checkSignal(signal))
  }

  /**
   * @param {() => Iterable<T>} read
   * @param {AbortSignal} [signal]
   * @returns {AsyncGenerator<T, undefined>}
   */
  async *#follow(read, signal) {
    while (!this.#isStopped) {
      this.#check(signal)
      // Check before reading. In the opposite order, a node's thread could write and close between
      // the read and the check, and that last change would be lost.
      const isOpen = this.#source.isOpen()
      let hasRead = false
      for (const item of read()) {
        hasRead = true
        yield item
        this.#check(signal)
      }
      // Yield to the event loop between pages.
      if (hasRead) await setImmediate()
      else if (isOpen) await this.#source.wait(signal)
      else return
    }
  }

  /** @param {AbortSignal} [signal] */
  #check(signal) {
    if (signal?.aborted) this.#stop()
    throwIfAborted(signal)
  }

  #stop() {
    this.#isStopped = true
    this.#free()
    this.#source.stop()
  }

  next() {
    return this.#items.next()
  }

  /** Stop the iterator, even if it is waiting for a change. */
  return() {
    this.#stop()
    return this.#items.return(undefined)
  }

  /** @param {unknown} error */
  throw(error) {
    this.#stop()
    return this.#items.throw(error)
  }

  [Symbol.asyncIterator]() {
    return this
  }

  async [Symbol.asyncDispose]() {
    await this.return()
  }
}

exports.Reader = Reader
exports.sourceOf = sourceOf
