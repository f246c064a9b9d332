'use strict'
// The two ends of a connection, as Node.js streams. The readable side produces the host's messages,
// and the writable side consumes the peer's messages.

const { Transform, addAbortSignal } = require('node:stream')
const { checkBytes } = require('./arguments.js')
const { native, toBuffer } = require('./native.js')

/** The maximum size of an output chunk. */
const MAX_CHUNK_BYTES = 65_536

/**
 * @typedef {object} StreamOptions
 * @property {AbortSignal} [signal]
 * @property {number} [highWaterMark]
 * @property {boolean} [push]
 */

/** The base class of both ends of a connection. */
class End extends Transform {
  /** The addon's handle of this stream. */
  #end
  #handle
  /** Whether writes to the host produce output. */
  #hasPush
  /**
   * The last values of `rounds` and `finished`, saved when the handle is freed.
   * @type {{ rounds: number, finished: boolean } | undefined}
   */
  #final
  /** Whether the consumer wants more output. This is false under backpressure. */
  #wantsOutput = false
  #isSending = false
  /** Whether the output has ended. */
  #hasOutputEnded = false
  /**
   * The callback of `_flush`, while it waits for the end of the output.
   * @type {(() => void) | undefined}
   */
  #flushCallback

  /**
   * @param {unknown} end
   * @param {import('./handle.js').Handle} handle
   * @param {StreamOptions} options
   */
  constructor(end, handle, { highWaterMark, signal, push = false }) {
    super({ highWaterMark })
    this.#end = end
    this.#handle = handle
    this.#hasPush = push
    // Attach the signal last: if it is already aborted, `_destroy` runs immediately and needs
    // `#end`.
    if (signal) addAbortSignal(signal, this)
  }

  /** The number of complete rounds. @returns {number} */
  get rounds() {
    return this.#final?.rounds ?? native.endRounds(this.#end)
  }

  /** Whether a stream with `end: true` has completed its round. @returns {boolean} */
  get finished() {
    return this.#final?.finished ?? native.endIsFinished(this.#end)
  }

  /** @protected */
  _gossip() {
    if (this.destroyed) return
    native.endGossip(this.#end)
    this.#send()
  }

  _read() {
    this.#wantsOutput = true
    // Node.js calls this by itself after each push, also after the last one of a closing node.
    this.#send(this.#hasPush && !this.#flushCallback)
  }

  /**
   * @param {Uint8Array} chunk
   * @param {string} _encoding
   * @param {(error?: any) => void} done With an error, Node.js destroys the stream.
   */
  _write(chunk, _encoding, done) {
    this.#handle.news.wake()
    try {
      native.endReceive(this.#end, checkBytes('chunk', chunk))
    } catch (error) {
      return done(error)
    }
    this.#send()
    done()
  }

  /**
   * Called when the input ends. Sends the remaining output, then ends the readable side.
   * @param {(error?: Error) => void} done
   */
  _flush(done) {
    this.#flushCallback = done
    this.#send()
  }

  /**
   * @param {Error | null} error
   * @param {(error: Error | null) => void} done
   */
  _destroy(error, done) {
    this.#final = { rounds: this.rounds, finished: this.finished }
    this.#handle.news.unwatch(this.#onChange)
    native.endFree(this.#end)
    done(error)
  }

  #onChange = () => this.#send(true)

  /** @param {boolean} [isWakeup] Whether a change of the host caused this, not the program. */
  #send(isWakeup = false) {
    // Prevent reentrancy. `push` runs `data` listeners, which may call back into this stream. A
    // nested `push` would deliver chunks out of order to the remaining listeners.
    if (this.#isSending) return
    this.#isSending = true
    try {
      this.#pushWhileWanted(isWakeup)
    } finally {
      this.#isSending = false
    }
  }

  /** @param {boolean} isWakeup */
  #pushWhileWanted(isWakeup) {
    while (this.#wantsOutput && !this.destroyed) {
      let chunk
      try {
        // Watch first, so that no write of a node's thread is missed. Under backpressure, nothing
        // watches: writes wait in the host's state until `_read` is called.
        if (this.#hasPush) this.#handle.news.watch(this.#handle.host, this.#onChange)
        chunk = toBuffer(native.endTransmit(this.#end, MAX_CHUNK_BYTES))
      } catch (error) {
        // Closing the host causes a wakeup, and a node closes it in another thread. As without
        // pushes, the stream fails only at its next use.
        if (isWakeup && !native.isOpen(this.#handle.host)) return
        this.destroy(/** @type {Error} */ (error))
        return
      }
      if (chunk.length > 0) {
        // Clear the flag first, because `push` may call `_read`, which sets it again.
        this.#wantsOutput = false
        if (this.push(chunk)) this.#wantsOutput = true
      } else if (this.finished || this.#flushCallback) {
        this.#wantsOutput = false
        this.#hasOutputEnded = true
        this.push(null)
      } else {
        return
      }
    }
    if (this.#hasOutputEnded) {
      this.#flushCallback?.()
      this.#flushCallback = undefined
    }
  }
}

/**
 * The responder's end of a connection, returned by `Host.exchange`. It transforms the peer's
 * messages into answers.
 */
class Exchange extends End {}

/** The initiator's end of a connection, returned by `Host.createStream`. */
class GossipStream extends End {
  #isOneRound

  /**
   * @param {unknown} end
   * @param {import('./handle.js').Handle} handle
   * @param {boolean} isOneRound
   * @param {StreamOptions} options
   */
  constructor(end, handle, isOneRound, options) {
    super(end, handle, options)
    this.#isOneRound = isOneRound
  }

  /**
   * Start a round, after the current one if a round is in progress. This does nothing if the stream
   * has `end: true` or is destroyed.
   */
  gossip() {
    this._gossip()
  }

  /** @param {(error?: Error) => void} done */
  _flush(done) {
    super._flush(() => {
      if (this.finished || !this.#isOneRound) return done()
      const error = new Error('the connection ended before the round was complete')
      done(Object.assign(error, { code: 'ERR_STREAM_PREMATURE_CLOSE' }))
    })
  }
}

exports.Exchange = Exchange
exports.GossipStream = GossipStream
