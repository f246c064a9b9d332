'use strict'

const { Socket } = require('node:net')
const { native } = require('./native.js')

/**
 * Wakes the readers that wait for the next change of a host.
 *
 * A plain host changes only during calls from JavaScript, so those calls wake the readers directly.
 * A node's host also changes in the node's thread, which signals the change through a pipe.
 */
class News {
  /** @type {Set<(value?: unknown) => void>} */
  #readers = new Set()
  /** @type {Socket | undefined} */
  #pipe

  /**
   * Open the pipe of a node's host. The pipe keeps the process running while a reader waits.
   * @param {unknown} host
   */
  openPipe(host) {
    const { descriptor, news } = native.news(host)
    // Node.js closes the descriptor together with the socket.
    this.#pipe = new Socket({ fd: descriptor, readable: true, writable: false })
    this.#pipe.on('data', () => this.wake())
    this.#pipe.on('close', () => native.freeNews(news))
    this.#pipe.unref()
  }

  closePipe() {
    this.#pipe?.destroy()
    this.#pipe = undefined
    this.wake()
  }

  /**
   * Wait until `wake` is called, or the signal is aborted.
   * @param {AbortSignal} [signal]
   */
  async wait(signal) {
    const wake = () => this.wake()
    signal?.addEventListener('abort', wake)
    this.#pipe?.ref()
    await new Promise((resolve) => this.#readers.add(resolve))
    signal?.removeEventListener('abort', wake)
  }

  /** Wake all waiting readers. They resume in a microtask, never during this call. */
  wake() {
    if (this.#readers.size === 0) return
    for (const resolve of this.#readers) resolve()
    this.#readers.clear()
    this.#pipe?.unref()
  }
}

exports.News = News
