'use strict'
// The publisher's end of one WebSocket. The addon enforces the limits of the protocol. This file
// adds those of the socket.

const { native, toBuffer } = require('./native.js')

/**
 * A WebSocket of the package `ws`, or a standard one.
 * @typedef {object} Socket
 * @property {number} readyState
 * @property {number} bufferedAmount
 * @property {string} binaryType
 * @property {(message: any, onSent?: (error?: Error) => void) => void} send
 * @property {(code?: number, reason?: string) => void} close
 * @property {(type: any, listener: (event: any) => void) => void} addEventListener
 * @property {(type: any, listener: () => void) => unknown} [on] Only in `ws`.
 * @property {() => void} [terminate] Only in `ws`.
 */

/**
 * What a subscriber needs from its publisher.
 * @typedef {object} Owner
 * @property {number} messageBytes The maximum size of a follower's message.
 * @property {() => boolean} isServing Whether followers may get the state.
 * @property {(subscriber: Subscriber) => void} retry Calls `flush` after a short time.
 * @property {(subscriber: Subscriber) => void} remove
 */

/** The close codes of RFC 6455 and its registry. */
const CLOSE = { goingAway: 1001, violation: 1008, tooLarge: 1009, failure: 1011, tryLater: 1013 }

/** The `readyState` of an open socket. Later states have higher numbers. */
const OPEN = 1

/**
 * A socket that buffers this many bytes is full. The kernel has a buffer too, so more would gain no
 * speed, and many short messages need far more memory than their size.
 */
const FULL_BYTES = 1024

/** The number of pings and pongs that a follower may send in one tick, or while it is full. */
const MAX_PINGS = 50

/** A publisher ticks this often in the time of one heartbeat, so that busy sockets need none. */
const TICKS_PER_HEARTBEAT = 2

const EMPTY = new Uint8Array(0)

/**
 * Close a socket. Its later errors are of no interest, but `ws` throws them if nobody listens.
 * @param {Socket} socket
 * @param {number} code
 * @param {string} reason
 */
function hangUp(socket, code, reason) {
  socket.addEventListener('error', () => {})
  // A close frame has room for 123 bytes.
  const text = reason.replace(/[^ -~]/g, '?').slice(0, 123)
  try {
    socket.close(code, text)
  } catch {
    // A standard WebSocket may refuse the codes that only servers send.
    socket.close(1000, text)
  }
}

/** One follower, as its publisher sees it. */
class Subscriber {
  #socket
  #subscription
  #owner
  #isEnded = false
  /** Whether the socket is full, and will call back when it is empty. */
  #isDraining = false
  /** Whether a message of the follower may still wait in the subscription. */
  #hasRequest = false
  #pings = 0
  /** The number of ticks since the last message to the follower. */
  #silentTicks = 0
  /** The number of ticks for which this follower has waited for the publisher to serve. */
  waitedTicks = 0

  /**
   * @param {Socket} socket
   * @param {unknown} subscription The addon's handle.
   * @param {Owner} owner
   */
  constructor(socket, subscription, owner) {
    this.#socket = socket
    this.#subscription = subscription
    this.#owner = owner
    socket.binaryType = 'arraybuffer'
    socket.addEventListener('open', () => this.flush())
    socket.addEventListener('message', ({ data }) => this.#receive(data))
    socket.addEventListener('close', () => this.#end())
    // After an error, a WebSocket closes by itself.
    socket.addEventListener('error', () => this.#end())
    // `ws` answers every ping, even if the peer never reads the answers.
    const countPing = () => {
      if (++this.#pings > MAX_PINGS) this.close(CLOSE.violation, 'too many pings')
    }
    socket.on?.('ping', countPing)
    socket.on?.('pong', countPing)
  }

  /** @param {ArrayBuffer | string} data */
  #receive(data) {
    if (this.#isEnded) return
    if (typeof data === 'string') return this.close(CLOSE.violation, 'a message is not binary')
    try {
      native.subscriptionReceive(this.#subscription, Buffer.from(data))
    } catch (/** @type {any} */ error) {
      const isTooLarge = data.byteLength > this.#owner.messageBytes
      return this.close(isTooLarge ? CLOSE.tooLarge : CLOSE.violation, error.message)
    }
    this.#hasRequest = true
    this.flush()
  }

  get #canSend() {
    if (this.#isEnded || this.#isDraining) return false
    return this.#socket.readyState === OPEN && this.#owner.isServing()
  }

  /** Send what is pending, until the socket is full. Changes then wait in the publisher. */
  flush(now = performance.now()) {
    try {
      while (this.#canSend) {
        if (this.#socket.bufferedAmount >= FULL_BYTES) return this.#awaitDrain()
        let size = 0
        for (const message of native.subscriptionTransmit(this.#subscription, now, FULL_BYTES)) {
          this.#socket.send(toBuffer(message))
          this.#silentTicks = 0
          size += message.length
        }
        if (size < FULL_BYTES) return this.#retryIfThrottled()
      }
    } catch (/** @type {any} */ error) {
      // Only the addon's errors are meant for the follower.
      if (error.name === 'PlasmidError') this.close(CLOSE.violation, error.message)
      else this.close(CLOSE.failure, 'the server cannot send')
    }
  }

  #retryIfThrottled() {
    this.#hasRequest &&= native.subscriptionIsThrottled(this.#subscription)
    if (this.#hasRequest) this.#owner.retry(this)
  }

  #awaitDrain() {
    // A standard WebSocket does not report that it has drained.
    if (!this.#socket.on) return this.#owner.retry(this)
    // The callback of an extra heartbeat does, so the other messages need no callback.
    this.#isDraining = true
    this.#socket.send(EMPTY, (error) => {
      if (error) return this.close(CLOSE.failure, 'the server cannot send')
      this.#isDraining = false
      this.#pings = 0
      this.flush()
    })
  }

  /** Send a heartbeat if one is due, unless the socket is full. */
  tick() {
    if (!this.#canSend || this.#socket.bufferedAmount >= FULL_BYTES) return
    this.#pings = 0
    if (++this.#silentTicks % TICKS_PER_HEARTBEAT !== 0) return
    try {
      this.#socket.send(EMPTY)
    } catch {
      this.close(CLOSE.failure, 'the server cannot send')
    }
  }

  /**
   * @param {number} code
   * @param {string} reason
   */
  close(code, reason) {
    if (this.#isEnded) return
    this.#end()
    hangUp(this.#socket, code, reason)
  }

  #end() {
    this.#isEnded = true
    native.subscriptionFree(this.#subscription)
    this.#owner.remove(this)
  }
}

exports.CLOSE = CLOSE
exports.OPEN = OPEN
exports.Subscriber = Subscriber
exports.TICKS_PER_HEARTBEAT = TICKS_PER_HEARTBEAT
exports.hangUp = hangUp
