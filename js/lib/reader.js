'use strict'

const { setImmediate } = require('node:timers/promises')
const { checkSignal } = require('./arguments.js')
const { throwIfAborted } = require('./errors.js')
const { native } = require('./native.js')

/** @param {import('./handle.js').Handle} handle */
const sourceOf = ({ host, news }) => ({ news, isOpen: () => native.isOpen(host) })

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
   * @param {{ news: import('./news.js').News, isOpen: () => boolean }} source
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
      else if (isOpen) await this.#source.news.wait(signal)
      else return
    }
  }

  /** @param {AbortSignal} [signal] */
  #check(signal) {
    if (signal?.aborted) this.#free()
    throwIfAborted(signal)
  }

  #stop() {
    this.#isStopped = true
    this.#free()
    this.#source.news.wake()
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
