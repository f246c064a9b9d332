'use strict'

const { Socket } = require('node:net')
const { native } = require('./native.js')

/** @typedef {{ ref(): void, unref(): void, destroy(): void }} Pipe */

/** @type {(host: unknown, onSignal: () => void) => Pipe} */
function openSocket(host, onSignal) {
  const { descriptor, news } = native.news(host)
  // Node.js closes the descriptor together with the socket.
  const socket = new Socket({ fd: descriptor, readable: true, writable: false })
  return socket.on('data', onSignal).on('close', () => native.freeNews(news))
}

/** @type {(host: unknown, onSignal: () => void) => Pipe} */
function openCallback(host, onSignal) {
  let isOpen = true
  const news = native.newsCallback(host, () => {
    if (!isOpen) return
    native.rearmNews(news)
    onSignal()
  })
  // The callback cannot keep the process running, but a timer can.
  const timer = setInterval(() => {}, 2 ** 31 - 1)
  return {
    ref: () => timer.ref(),
    unref: () => timer.unref(),
    destroy() {
      isOpen = false
      clearInterval(timer)
      native.freeCallback(news)
    },
  }
}

/**
 * Wakes the readers and the pushing streams that wait for the next change of a host.
 *
 * A plain host changes only during calls from JavaScript, so those calls wake the readers directly.
 * A node's host also changes in the node's thread, which signals the change through a pipe.
 * A callback takes the place of the pipe on Windows, and in Bun, whose sockets never read one.
 *
 * Only a waiting reader keeps the process alive, so a program that only reads a flag exits by
 * itself. The pipe also ends `waitReady`, `waitJoined` and `waitSeen`. A blocked thread could not
 * be aborted, and would keep the host open after its `Worker` has ended.
 */
class News {
  /** @type {Set<(value?: unknown) => void>} */
  #readers = new Set()
  /** @type {Set<() => void>} */
  #watchers = new Set()
  /** @type {Pipe | undefined} */
  #pipe
  /**
   * The readers that wait only for their own changes, by their tickets. The addon posts a ticket
   * when such a change has come.
   * @type {Map<number, (value?: unknown) => void>}
   */
  #selective = new Map()
  /** @type {unknown} */
  #tickets
  #lastTicket = 0
  #willTakeTickets = false
  /** Called whenever the node signals a change or an event. */
  onSignal = () => {}

  /**
   * Open the pipe of a node's host. The pipe keeps the process running while a reader waits.
   * @param {unknown} host
   */
  openPipe(host) {
    const hasPipe = native.news && !process.versions.bun
    this.#pipe = (hasPipe ? openSocket : openCallback)(host, () => {
      this.wake()
      this.onSignal()
    })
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

  newTicket() {
    return ++this.#lastTicket
  }

  /**
   * Wait until the addon signals the handle of one reader, or the signal is aborted.
   * @param {unknown} own
   * @param {number} ticket
   * @param {AbortSignal} [signal]
   */
  async waitFor(own, ticket, signal) {
    if (native.postWhenSignalled(own, (this.#tickets ??= native.newTickets()), ticket)) return
    const end = () => this.endWait(ticket)
    signal?.addEventListener('abort', end)
    this.#pipe?.ref()
    await new Promise((resolve) => this.#selective.set(ticket, resolve))
    signal?.removeEventListener('abort', end)
  }

  /** @param {number} ticket */
  endWait(ticket) {
    this.#selective.get(ticket)?.()
    this.#selective.delete(ticket)
    this.#unrefIfIdle()
  }

  #takeTickets = () => {
    this.#willTakeTickets = false
    for (const ticket of native.takeTickets(this.#tickets)) this.endWait(ticket)
  }

  #unrefIfIdle() {
    if (this.#readers.size === 0 && this.#selective.size === 0) this.#pipe?.unref()
  }

  /**
   * Call `watcher` once, after the next change of `host`. Unlike `wait`, this does not keep the
   * process running.
   * @param {unknown} host
   * @param {() => void} watcher
   */
  watch(host, watcher) {
    this.#watchers.add(watcher)
    // A node's thread signals a change only after the change feed was read to its end.
    if (this.#pipe) native.latestCursor(host)
  }

  /** @param {() => void} watcher */
  unwatch(watcher) {
    this.#watchers.delete(watcher)
  }

  /** Wake the readers and watchers. They run in a microtask, never during this call. */
  wake() {
    if (this.#watchers.size > 0) {
      for (const watcher of this.#watchers) queueMicrotask(watcher)
      this.#watchers.clear()
    }
    if (this.#selective.size > 0 && !this.#willTakeTickets) {
      this.#willTakeTickets = true
      queueMicrotask(this.#takeTickets)
    }
    if (this.#readers.size === 0) return
    for (const resolve of this.#readers) resolve()
    this.#readers.clear()
    this.#unrefIfIdle()
  }
}

exports.News = News
