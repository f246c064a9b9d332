'use strict'

const { checkOptions, wrongType } = require('./arguments.js')
const { encodeName } = require('./encoding.js')
const { native } = require('./native.js')
const { CLOSE, OPEN, Subscriber, TICKS_PER_HEARTBEAT, hangUp } = require('./publish-socket.js')

/** @import { Socket } from './publish-socket.js' */

/**
 * An emitter of the event `connection`, such as a `WebSocketServer` of the package `ws`.
 * @typedef {object} Server
 * @property {(event: 'connection', listener: (socket: any) => void) => unknown} on
 * @property {(event: 'connection', listener: (socket: any) => void) => unknown} off
 * @property {(event: 'connection') => number} listenerCount
 * @property {{ maxPayload?: number }} [options]
 */

/**
 * @typedef {object} PublishOptions
 * @property {import('./encoding.js').Word} prefix Followers see the keys that start with this. An
 *   empty prefix publishes all keys.
 * @property {Server} [server] Every connection of this server becomes a follower, and its option
 *   `maxPayload` is lowered to 1,024 bytes. Without a server, call `accept` for each connection.
 */

const CLOSED = 'the publisher is closed'

/**
 * The listener that a closed publisher leaves on its server. It sends followers on to other
 * servers, until another listener takes over.
 * @this {Server}
 * @param {Socket} socket
 */
function turnAway(socket) {
  if (this.listenerCount('connection') === 1) hangUp(socket, CLOSE.goingAway, CLOSED)
}

/**
 * Serves the keys with a prefix to followers, returned by `Host.publish`. It closes with its host,
 * and does not keep the process running.
 */
class Publisher {
  #handle
  /** The addon's handle of this publisher. */
  #publisher
  #server
  #isReady
  #limits = native.followLimits()
  /**
   * Followers wait while the node is not ready, or after the mirror has refused a change.
   * @type {'waiting' | 'serving' | 'closed'}
   */
  #state = 'waiting'
  /** @type {Set<Subscriber>} */
  #subscribers = new Set()
  /** The subscribers that one shared timer will flush. @type {Set<Subscriber>} */
  #retries = new Set()
  /** It runs while there are subscribers. @type {NodeJS.Timeout | undefined} */
  #ticker

  /** @type {import('./publish-socket.js').Owner} */
  #owner = {
    messageBytes: this.#limits.messageBytes,
    isServing: () => this.#state === 'serving',
    retry: (subscriber) => {
      const delay = this.#limits.messageInterval
      if (this.#retries.size === 0) unref(setTimeout(() => this.#retry(), delay))
      this.#retries.add(subscriber)
    },
    remove: (subscriber) => {
      this.#subscribers.delete(subscriber)
      if (this.#subscribers.size === 0) clearInterval(this.#ticker)
    },
  }

  /**
   * @param {import('./handle.js').Handle} handle
   * @param {PublishOptions} options
   * @param {(isLast: boolean) => boolean} isReady Whether the host has the state of its cluster.
   *   With `isLast`, it throws a descriptive error instead of returning `false`.
   */
  constructor(handle, options, isReady) {
    const { prefix, server } = checkOptions(options, ['prefix', 'server'])
    if (server !== undefined && typeof server?.on !== 'function') {
      throw wrongType('server', 'a WebSocketServer', server)
    }
    if (server && 'listen' in server && 'maxHeadersCount' in server) {
      throw wrongType('server', 'a WebSocketServer around this HTTP server', server)
    }
    this.#publisher = native.publish(handle.host, encodeName(prefix, 'prefix'))
    this.#handle = handle
    this.#server = server
    this.#isReady = isReady
    if (server?.options) {
      // `ws` buffers a whole message before it reports it. For `ws`, 0 means no limit.
      const { options } = server
      options.maxPayload = Math.min(options.maxPayload || Infinity, this.#limits.messageBytes)
    }
    server?.on('connection', this.#onConnection)
    this.#onNews()
  }

  /** The number of open connections. */
  get followers() {
    return this.#subscribers.size
  }

  /**
   * Serve one connection, after your program has authenticated it. To revoke the access, close the
   * socket. Give a `WebSocketServer` the option `maxPayload: 1024`, or it buffers huge messages.
   * @param {Socket} socket A WebSocket of the package `ws`, or a standard one.
   */
  accept(socket) {
    if (typeof socket?.addEventListener !== 'function' || typeof socket.send !== 'function') {
      throw wrongType('socket', 'a WebSocket', socket)
    }
    if (this.#state === 'closed' || socket.readyState > OPEN) {
      return hangUp(socket, CLOSE.goingAway, CLOSED)
    }
    const subscriber = new Subscriber(socket, native.publisherAccept(this.#publisher), this.#owner)
    if (this.#subscribers.size === 0) {
      const interval = this.#limits.heartbeat / TICKS_PER_HEARTBEAT
      this.#ticker = unref(setInterval(() => this.#tick(), interval))
    }
    this.#subscribers.add(subscriber)
    subscriber.flush()
  }

  /** Send the last changes, and close all connections. Their followers reconnect. */
  close() {
    this.#onNews()
    this.#end()
  }

  /** Close the publisher at the end of a block with `await using`. */
  async [Symbol.asyncDispose]() {
    this.close()
  }

  #end() {
    if (this.#state === 'closed') return
    this.#state = 'closed'
    this.#handle.news.unwatch(this.#onNews)
    this.#server?.off('connection', this.#onConnection)
    this.#server?.off('connection', turnAway)
    this.#server?.on('connection', turnAway)
    this.#closeAll(CLOSE.goingAway, CLOSED)
    native.publisherFree(this.#publisher)
  }

  #onConnection = (/** @type {Socket} */ socket) => this.accept(socket)

  #onNews = () => {
    if (this.#state === 'closed') return
    // Check first, so that the update has the last changes of a host that is closed.
    const isOpen = native.isOpen(this.#handle.host)
    try {
      // Watch first, so that no write of a node's thread is missed.
      this.#handle.news.watch(this.#handle.host, this.#onNews)
      this.#update()
    } catch (/** @type {any} */ error) {
      if (!native.isOpen(this.#handle.host)) return this.#end()
      this.#state = 'waiting'
      this.#warn('publishing', `the keys cannot be published: ${error.message}`)
      this.#closeAll(CLOSE.failure, 'the server cannot publish its keys')
    }
    if (!isOpen) this.#end()
  }

  #update() {
    // Check before the update, so that the mirror has the state that made the node ready.
    const isStarting = this.#state === 'waiting' && this.#isReady(false)
    const [hasChanged, warning] = native.publisherUpdate(this.#publisher)
    if (warning) this.#warn('published clash', warning)
    if (isStarting) this.#state = 'serving'
    if (!hasChanged && !isStarting) return
    const now = performance.now()
    for (const subscriber of this.#subscribers) subscriber.flush(now)
  }

  #retry() {
    const due = this.#retries
    this.#retries = new Set()
    for (const subscriber of due) subscriber.flush()
  }

  #tick() {
    if (this.#state === 'waiting') this.#onNews()
    for (const subscriber of this.#subscribers) {
      if (this.#state === 'serving') subscriber.tick()
      else if (++subscriber.waitedTicks > TICKS_PER_HEARTBEAT) this.#giveUp(subscriber)
    }
  }

  /**
   * Send a follower on to another server. Only the operator learns what the node waits for, because
   * that text has addresses.
   * @param {Subscriber} subscriber
   */
  #giveUp(subscriber) {
    subscriber.close(CLOSE.tryLater, 'the server does not have the state of its cluster yet')
    try {
      this.#isReady(true)
    } catch (/** @type {any} */ error) {
      this.#warn('not ready', `followers are refused until the node is ready: ${error.message}`)
    }
  }

  /**
   * @param {number} code
   * @param {string} reason
   */
  #closeAll(code, reason) {
    for (const subscriber of this.#subscribers) subscriber.close(code, reason)
  }

  /**
   * @param {string} subject
   * @param {string} text
   */
  #warn(subject, text) {
    if (native.mayWarn(this.#handle.host, subject)) process.emitWarning(text, 'PlasmidWarning')
  }
}

/**
 * Let the process end although `timer` runs. Outside Node.js, a timer is only a number.
 * @param {NodeJS.Timeout} timer
 */
function unref(timer) {
  timer.unref?.()
  return timer
}

exports.Publisher = Publisher
