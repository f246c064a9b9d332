'use strict'
// Keeps one WebSocket to a publisher open: connects, detects silence, and reconnects.

const { checkStrings, checkType, wrongType } = require('./arguments.js')
const { PlasmidError, argumentError } = require('./errors.js')
const { native } = require('./native.js')

/** The longest wait before the first new attempt, in milliseconds. It doubles with each failure. */
const FIRST_DELAY_MS = 500
const MAX_DELAY_MS = 10_000

/** The time between two checks for silence, in milliseconds. */
const CHECK_MS = 1000

/**
 * Where to connect: a URL, a list of URLs to try in turn, or a function that returns the URL for
 * each attempt.
 * @typedef {string | URL | (string | URL)[] | (() => string | URL | Promise<string | URL>)} Target
 */

/**
 * @typedef {object} LinkOptions
 * @property {new (url: string, protocols?: any) => any} [WebSocket] Default: the global class.
 *   Node.js 20 has none, so pass that of the package `ws`.
 * @property {string | string[]} [protocols] The subprotocols to request.
 */

/**
 * @typedef {object} Listener
 * @property {(message: Uint8Array) => void} onMessage If it throws, the connection has failed.
 * @property {(error: PlasmidError) => void} onFailure
 */

/** The global object, with the properties that only browsers have. @type {any} */
const scope = globalThis

/**
 * Convert a URL to an absolute one for a WebSocket.
 * @param {unknown} given
 */
function resolve(given) {
  if (typeof given !== 'string' && !(given instanceof URL)) {
    throw wrongType('url', 'a string or a URL', given)
  }
  let url
  try {
    url = new URL(given, scope.document?.baseURI ?? scope.location?.href)
  } catch {
    // The check below reports this.
  }
  if (!url || !/^(http|ws)s?:$/.test(url.protocol)) {
    const shown = JSON.stringify(String(given).split('?')[0])
    throw argumentError(RangeError, `url must start with ws://, wss:// or http(s)://, not ${shown}`)
  }
  url.protocol = url.protocol.replace('http', 'ws')
  url.hash = ''
  return url
}

/** A connection that is replaced whenever it fails. */
class Link {
  /** The functions that return a URL. They take turns. @type {(() => URL | Promise<URL>)[]} */
  #sources
  #createSocket
  #listener
  #timeout = native.followLimits().timeout
  #attempts = 0
  /** The number of failures since the last sync. */
  #failures = 0
  /**
   * The current attempt. Events of other attempts are ignored.
   * @type {{ name: string, socket?: import('./publish-socket.js').Socket } | undefined}
   */
  #attempt
  /** The check for silence during an attempt, and otherwise the wait. @type {any} */
  #timer
  #heardAt = 0
  #isOverdue = false
  /** Whether the publisher's state has arrived on the current connection. */
  isSynced = false

  /**
   * @param {Target} target
   * @param {LinkOptions} options
   * @param {Listener} listener
   */
  constructor(target, { WebSocket = scope.WebSocket, protocols = [] }, listener) {
    if (typeof target === 'function') {
      this.#sources = [async () => resolve(await target())]
    } else {
      const urls = [target].flat().map(resolve)
      this.#sources = urls.map((url) => () => url)
    }
    if (this.#sources.length === 0) throw argumentError(RangeError, 'the list of URLs is empty')
    if (WebSocket === undefined) {
      const fix = "install the package ws, and call follow(url, { WebSocket: require('ws') })"
      throw new PlasmidError('ERR_PLASMID_PLATFORM', `this runtime has no WebSocket: ${fix}`)
    }
    checkType('WebSocket', WebSocket, 'function')
    const names = checkStrings('protocols', [protocols].flat())
    this.#createSocket = (/** @type {URL} */ url) => new WebSocket(url.href, names)
    this.#listener = listener
    scope.addEventListener?.('online', this.#onOnline)
    this.#connect()
  }

  /** @param {Uint8Array} message */
  send(message) {
    this.#attempt?.socket?.send(message)
  }

  markSynced() {
    this.isSynced = true
    this.#failures = 0
  }

  close() {
    scope.removeEventListener?.('online', this.#onOnline)
    this.#drop()
  }

  #onOnline = () => {
    if (!this.#attempt) this.#connect()
  }

  async #connect() {
    clearTimeout(this.#timer)
    /** @type {{ name: string, socket?: any }} */
    const attempt = { name: 'the function for the URL' }
    this.#attempt = attempt
    this.#hear()
    this.#timer = setInterval(() => this.#checkSilence(), CHECK_MS)
    try {
      const url = await this.#sources[this.#attempts++ % this.#sources.length]()
      if (this.#attempt !== attempt) return
      // The rest of a URL may hold a token, which must stay out of logs.
      attempt.name = url.origin + url.pathname
      attempt.socket = this.#createSocket(url)
      this.#listen(attempt.socket)
    } catch (/** @type {any} */ error) {
      if (this.#attempt === attempt) this.#fail('ADDRESS', `${error?.message ?? error}`, error)
    }
  }

  /** @param {import('./publish-socket.js').Socket} socket */
  #listen(socket) {
    /** @type {(type: string, handle: (event: any) => void) => void} */
    const on = (type, handle) =>
      socket.addEventListener(type, (event) => this.#attempt?.socket === socket && handle(event))
    // `ws` delivers a `Buffer`, which is faster than an `ArrayBuffer`.
    if (socket.binaryType !== 'nodebuffer') socket.binaryType = 'arraybuffer'
    on('message', ({ data }) => this.#receive(data))
    // Browsers tell a page nothing about the cause.
    on('error', ({ message, error }) =>
      this.#fail('ADDRESS', message || error?.code || 'the connection failed', error),
    )
    on('close', ({ code, reason }) =>
      this.#fail('CLOSED', `the connection closed with code ${code}${reason && `: ${reason}`}`),
    )
  }

  /** @param {ArrayBuffer | Uint8Array | string} data */
  #receive(data) {
    if (typeof data === 'string') {
      return this.#fail('MALFORMED', 'the server sends text, so it is no publisher of plasmid')
    }
    const message = ArrayBuffer.isView(data) ? data : new Uint8Array(data)
    // Heartbeats alone must not keep a connection that never delivers the state.
    if (message.length > 0 || this.isSynced) this.#hear()
    try {
      if (message.length > 0) this.#listener.onMessage(message)
    } catch (/** @type {any} */ error) {
      this.#fail('MALFORMED', error.message, error)
    }
  }

  #hear() {
    // Unlike `performance.now`, this clock also runs while a laptop sleeps.
    this.#heardAt = Date.now()
    this.#isOverdue = false
  }

  #checkSilence() {
    if (Math.abs(Date.now() - this.#heardAt) < this.#timeout) return
    // After a pause of this thread, messages may be waiting. They have until the next check.
    if (this.#isOverdue) {
      // `ws` would wait for the dead peer to confirm the close.
      this.#attempt?.socket?.terminate?.()
      this.#fail('TIMED_OUT', `no answer for ${this.#timeout / 1000} seconds`)
    } else {
      this.#isOverdue = true
    }
  }

  /**
   * @param {import('./errors.js').Reason} reason
   * @param {string} text
   * @param {unknown} [cause]
   */
  #fail(reason, text, cause) {
    if (!this.#attempt) return
    const error = new PlasmidError(`ERR_PLASMID_${reason}`, `${this.#attempt.name}: ${text}`)
    if (cause) error.cause = cause
    this.#drop()
    // The delay grows after every URL has failed. The jitter spreads the tabs of a lost server.
    const passes = Math.floor(this.#failures++ / this.#sources.length)
    const delay = Math.min(FIRST_DELAY_MS * 2 ** passes, MAX_DELAY_MS)
    this.#timer = setTimeout(() => this.#connect(), (delay * (1 + Math.random())) / 2)
    this.#listener.onFailure(error)
  }

  #drop() {
    const socket = this.#attempt?.socket
    // `clearTimeout` also stops an interval.
    clearTimeout(this.#timer)
    this.#attempt = undefined
    this.isSynced = false
    socket?.close(1000)
  }
}

exports.Link = Link
