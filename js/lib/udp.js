'use strict'
// A gossiper on a UDP socket. This file only moves datagrams, and the library has all rules.

const { checkOptions, wrongType } = require('./arguments.js')
const { PlasmidError } = require('./errors.js')
const { Gossiper, createWithHost } = require('./gossiper.js')
const { handles } = require('./handle.js')
const { variables } = require('./options.js')
const { waitUntil } = require('./wait.js')

/** @import { Socket } from 'node:dgram' */
/** @import { Encoding } from './encoding.js' */
/** @import { GossiperHostOptions } from './options.js' */

/** @param {{ address: string, port: number }} end */
const spell = ({ address, port }) => `${address.includes(':') ? `[${address}]` : address}:${port}`

/**
 * Run a new gossiper and its host on a UDP socket. Each write then leaves at once.
 *
 *     const socket = dgram.createSocket('udp4').bind(7946, '10.0.0.7')
 *     await once(socket, 'listening')
 *     const gossiper = gossip(socket, { seeds: ['db1', 'db2'], secrets: [secret] })
 *     await gossiper.waitReady()
 *     gossiper.host.set('load', 17)
 *     await gossiper.close()
 *
 * The option `advertise` is needed only if the others cannot call the socket's own address. A seed
 * is an address, a DNS name or `file:PATH`, and its default port is that of the socket. Names and
 * files are looked up every ten seconds.
 *
 * Throws `ERR_PLASMID_ADDRESS` for an invalid address, or if other machines can reach the socket
 * and there is no secret.
 * @template {Encoding} [E='utf8']
 * @param {Socket} socket A socket that is listening. The gossiper closes it at its end.
 * @param {GossiperHostOptions<E>} [options]
 * @returns {UdpGossiper<E>}
 */
function gossip(socket, options = {}) {
  return new UdpGossiper(socket, options, [])
}

/**
 * Like `gossip`, but variables such as `PLASMID_SEEDS` override the options.
 * @template {Encoding} [E='utf8']
 * @param {Socket} socket
 * @param {GossiperHostOptions<E>} [defaults]
 * @returns {UdpGossiper<E>}
 */
function gossipFromEnv(socket, defaults = {}) {
  return new UdpGossiper(socket, defaults, variables())
}

/**
 * A gossiper that runs on a UDP socket, as returned by `gossip`.
 * @template {Encoding} [E='utf8']
 * @extends {Gossiper<E>}
 */
class UdpGossiper extends Gossiper {
  #socket
  #handle
  /** @type {NodeJS.Timeout | undefined} */
  #timer
  #isClosing = false
  /** @type {(outcome: unknown) => void} */
  #end = () => {}
  /** Resolves when the gossiper has ended, with its error if it has one. */
  #ended = new Promise((resolve) => (this.#end = resolve))
  #hasEnded = false
  /** Resolves when the last datagram has left. */
  #sent = Promise.resolve()

  /**
   * @param {Socket} socket
   * @param {GossiperHostOptions<E>} options
   * @param {string[]} variables They override the options.
   */
  constructor(socket, options, variables) {
    if (typeof socket?.send !== 'function') throw wrongType('socket', 'a dgram.Socket', socket)
    const host = createWithHost(checkOptions(options), variables, spell(socket.address()))
    super(host, /** @type {any} */ (options))
    this.#socket = socket
    this.#handle = /** @type {import('./handle.js').Handle} */ (handles.get(this.host))
    socket.on('message', (datagram, sender) => {
      this.#step(() => this.receive(datagram, spell(sender)))
    })
    socket.on('close', () => (this.#isClosing = true))
    this.#wake()
  }

  /**
   * Wait until the host has the members and the keys of its cluster. The error of a timeout lists
   * the current problems, such as a silent seed.
   * @param {object} [options]
   * @param {number} [options.timeout] In milliseconds. Default: no timeout.
   * @param {AbortSignal} [options.signal] Ends the wait with an `AbortError`.
   */
  async waitReady(options = {}) {
    const check = (/** @type {boolean} */ isLast) => {
      if (this.isReady) return true
      if (this.#hasEnded) throw new PlasmidError('ERR_PLASMID_CLOSED', 'the gossiper is closed')
      if (!isLast) return false
      const text = ['the gossiper is not ready', ...this.problems()].join('; ')
      throw new PlasmidError('ERR_PLASMID_TIMED_OUT', text)
    }
    await waitUntil(this.#handle.news, check, checkOptions(options, ['timeout', 'signal']))
  }

  /**
   * Leave the cluster as `pollClose` does, and throw its errors. Then close the host and the
   * socket.
   * @returns {Promise<void>}
   */
  async close() {
    this.#isClosing = true
    this.#wake()
    const error = await this.#ended
    if (error) throw error
  }

  /** Close the gossiper at the end of a block with `await using`. */
  [Symbol.asyncDispose]() {
    return this.close()
  }

  #wake = () => this.#step(() => {})

  /**
   * Run `receive`, send what is due, and wait for the next write or timeout.
   * @param {() => void} receive
   */
  #step(receive) {
    if (this.#hasEnded) return
    clearTimeout(this.#timer)
    this.#handle.news.unwatch(this.#wake)
    try {
      receive()
      for (const [address, datagram] of this.transmit()) this.#send(String(address), datagram)
    } catch (/** @type {any} */ error) {
      // The program has closed the host. The poll has the result.
      if (error.code !== 'ERR_PLASMID_CLOSED') return this.#finish(error)
      this.#isClosing = true
    }
    try {
      if (this.#isClosing && this.pollClose()) return this.#finish(undefined)
    } catch (error) {
      return this.#finish(error)
    }
    this.#handle.news.watch(this.#handle.host, this.#wake)
    this.#timer = setTimeout(this.#wake, this.timeout())
  }

  /**
   * @param {string} address
   * @param {Buffer} datagram
   */
  #send(address, datagram) {
    const [, ip, port] = /^\[?(.*?)\]?:(\d+)$/.exec(address) ?? []
    const sending = new Promise((resolve) => this.#socket.send(datagram, Number(port), ip, resolve))
    this.#sent = sending
      .catch((error) => error)
      .then((error) => (error ? this.onSendError(address, error.message) : undefined))
  }

  /** @param {unknown} error */
  async #finish(error) {
    this.#hasEnded = true
    await this.#sent
    try {
      this.host.close()
      await new Promise((resolve) => this.#socket.close(() => resolve(undefined)))
    } catch {
      // The poll has reported any error of the host, and the program may have closed the socket.
    }
    this.#end(error)
  }
}

exports.UdpGossiper = UdpGossiper
exports.gossip = gossip
exports.gossipFromEnv = gossipFromEnv
