'use strict'
// The two ends of a connection, as streams of Node.js. A stream that is read sends the messages of
// its host. A stream that is written to receives the messages of the peer.

const { Transform, addAbortSignal } = require('node:stream')
const { bytes } = require('./arguments.js')
const { native, unpack } = require('./native.js')

/** The most bytes that a reader gets at a time. */
const CHUNK = 65_536

/**
 * @typedef {object} StreamOptions
 * @property {AbortSignal} [signal]
 * @property {number} [highWaterMark]
 */

/** The base class of both ends of a connection. */
class End extends Transform {
  /** The addon's handle of this end. */
  #end
  #news
  /**
   * The values of the two getters, once the handle is freed.
   * @type {{ rounds: number, finished: boolean } | undefined}
   */
  #final
  /** Whether the reader has room for more. */
  #isWanted = false
  #isSending = false
  /** Whether the output has ended. */
  #isOver = false
  /**
   * The callback of `_flush`, while it waits for the end of the output.
   * @type {(() => void) | undefined}
   */
  #done

  /**
   * @param {unknown} end
   * @param {import('./news.js').News} news
   * @param {StreamOptions} options
   */
  constructor(end, news, { highWaterMark, signal }) {
    super({ highWaterMark })
    this.#end = end
    this.#news = news
    // A signal that is aborted already destroys the stream at once, which needs the handle.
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
    this.#isWanted = true
    this.#send()
  }

  /**
   * @param {Uint8Array} chunk
   * @param {string} _encoding
   * @param {(error?: any) => void} done With an error, Node.js destroys the stream.
   */
  _write(chunk, _encoding, done) {
    this.#news.wake()
    try {
      native.endReceive(this.#end, bytes('chunk', chunk))
    } catch (error) {
      return done(error)
    }
    this.#send()
    done()
  }

  /**
   * The input has ended. So the output ends too, after the rest of it.
   * @param {(error?: Error) => void} done
   */
  _flush(done) {
    this.#done = done
    this.#send()
  }

  /**
   * @param {Error | null} error
   * @param {(error: Error | null) => void} done
   */
  _destroy(error, done) {
    this.#final = { rounds: this.rounds, finished: this.finished }
    native.endFree(this.#end)
    done(error)
  }

  #send() {
    // `push` runs listeners, which can call this stream again. The chunk of a nested `push` would
    // reach the other listeners first.
    if (this.#isSending) return
    this.#isSending = true
    try {
      this.#pushWhileWanted()
    } finally {
      this.#isSending = false
    }
  }

  #pushWhileWanted() {
    while (this.#isWanted && !this.destroyed) {
      let chunk
      try {
        chunk = unpack(native.endTransmit(this.#end, CHUNK))
      } catch (error) {
        this.destroy(/** @type {Error} */ (error))
        return
      }
      if (chunk.length > 0) {
        // `_read` can set the flag during `push`.
        this.#isWanted = false
        if (this.push(chunk)) this.#isWanted = true
      } else if (this.finished || this.#done) {
        this.#isWanted = false
        this.#isOver = true
        this.push(null)
      } else {
        return
      }
    }
    if (this.#isOver) {
      this.#done?.()
      this.#done = undefined
    }
  }
}

/**
 * The responder's end of a connection: it reads the messages of the peer, and returns the answers.
 * `Host.exchange` makes it.
 */
class Exchange extends End {}

/** The initiator's end of a connection. `Host.createStream` makes it. */
class GossipStream extends End {
  #isOneRound

  /**
   * @param {unknown} end
   * @param {import('./news.js').News} news
   * @param {boolean} isOneRound
   * @param {StreamOptions} options
   */
  constructor(end, news, isOneRound, options) {
    super(end, news, options)
    this.#isOneRound = isOneRound
  }

  /**
   * Begin a round. If one is under way, the next one follows it. This does nothing if the stream
   * has `end: true`, or is destroyed.
   */
  gossip() {
    this._gossip()
  }

  /** @param {(error?: Error) => void} done */
  _flush(done) {
    super._flush(() => {
      if (this.finished || !this.#isOneRound) return done()
      const error = new Error('the connection has ended before the round was complete')
      done(Object.assign(error, { code: 'ERR_STREAM_PREMATURE_CLOSE' }))
    })
  }
}

exports.Exchange = Exchange
exports.GossipStream = GossipStream
