'use strict'

const { checkBytes, checkInteger, checkOptions, wrongType } = require('./arguments.js')
const { encodeName } = require('./encoding.js')
const { handles } = require('./handle.js')
const { native, toBuffer } = require('./native.js')
const { camelCase } = require('./option-table.js')

/** The options that are numbers, in the order in which the addon takes them. */
const NUMBERS = ['budget', 'interval', 'bytesPerSecond', 'failureTimeout', 'evictAfter']

/** @import { Word } from './encoding.js' */

/**
 * The options of a `Gossiper`. Times are in milliseconds.
 * @typedef {object} GossiperOptions
 * @property {Word} address Where the other members reach this one.
 * @property {Word[]} [seeds] Addresses at which members may be found. Give all members the same
 *   two or three.
 * @property {number} [budget] The maximum size of a datagram. It must be the same for all members.
 *   Default: 1,200 bytes.
 * @property {number} [interval] The time between two rounds that this member starts, from 10 ms to
 *   a day. Default: a second.
 * @property {number} [bytesPerSecond] The most that this member sends on average, and about the
 *   most that the others send to it. Default: 0, which is no limit.
 * @property {number} [failureTimeout] For how long this member can be silent before the others show
 *   it as failed. By default, that is the longest of 10 seconds, ten intervals, and the time to
 *   send ten full datagrams.
 * @property {number} [evictAfter] Stands in for the host's option, if the host has none. 0 evicts
 *   nobody. The default is 360 failure timeouts, and at least an hour.
 */

/**
 * A cluster member, as returned by `Gossiper.members`.
 * @template {import('./encoding.js').Encoding} [E='utf8']
 * @typedef {object} GossiperMember
 * @property {import('./encoding.js').Name<E>} id
 * @property {'alive' | 'suspect' | 'failed' | 'stopped'} state
 * @property {import('./encoding.js').Name<E>} [address] Where the gossiper calls the member. A
 *   member without a gossiper has none.
 */

/**
 * Runs a whole cluster over your own transport of datagrams. It finds the peers of a host, keeps it
 * up to date, and notices which members have failed. It has no timer and no socket.
 *
 * An address is 1 to 255 bytes that your program can send to. The gossiper ticks its host.
 * @template {import('./encoding.js').Encoding} [E='utf8']
 */
class Gossiper {
  #handle
  /** The addon's handle of this gossiper. */
  #gossiper

  /**
   * @param {import('./host.js').Host<E>} host A host that is no node, and has no other gossiper.
   * @param {GossiperOptions} options
   */
  constructor(host, options) {
    const handle = handles.get(host)
    if (!handle) throw wrongType('host', 'a Host', host)
    const { address, seeds = [] } = checkOptions(options, ['address', 'seeds', ...NUMBERS])
    if (!Array.isArray(seeds)) throw wrongType('seeds', 'an array of addresses', seeds)
    this.#handle = handle
    this.#gossiper = native.createGossiper(
      handle.forChange(),
      encodeName(address, 'address'),
      Array.from(seeds, (seed) => encodeName(seed, 'an item of seeds')),
      ...NUMBERS.map((name) => checkInteger(name, Reflect.get(options, name))),
    )
  }

  /**
   * Add an address at which a member may be found. The next `transmit` calls it, even if it is a
   * seed already. Beyond 1,024 seeds, this replaces the oldest one after the first 64.
   * @param {Word} address
   */
  addSeed(address) {
    native.gossiperAddSeed(this.#gossiper, encodeName(address, 'address'))
  }

  /**
   * Stop calling an address as a seed. A member at that address stays a member.
   * @param {Word} address
   */
  removeSeed(address) {
    native.gossiperRemoveSeed(this.#gossiper, encodeName(address, 'address'))
  }

  /**
   * Handle a datagram, and call `transmit` next. Anybody can send a datagram, so an invalid one is
   * no error. The host counts it in `refusedMessages`, and warns at most once a minute.
   * @param {Uint8Array} datagram
   * @param {Word} sender The address from which it came.
   * @param {number} [now] The current time in milliseconds since 1970, for tests.
   */
  receive(datagram, sender, now) {
    const [bytes, address] = [checkBytes('datagram', datagram), encodeName(sender, 'sender')]
    this.#handle.news.wake()
    native.gossiperReceive(this.#gossiper, bytes, address, checkInteger('now', now))
  }

  /**
   * Return the datagrams to send now. Call this after `receive`, after a write, and at the timeout.
   * Addresses come from peers, so drop a datagram whose address you cannot use.
   * @param {number} [now] The current time in milliseconds since 1970, for tests.
   * @returns {[address: import('./encoding.js').Name<E>, datagram: Buffer][]}
   */
  transmit(now) {
    const host = this.#handle.forChange()
    /** @type {any[]} */
    const datagrams = native.gossiperTransmit(this.#gossiper, host, checkInteger('now', now))
    return datagrams.map(({ address, bytes }) => [address, toBuffer(bytes)])
  }

  /**
   * The milliseconds from the last call until `transmit` has work, if nothing arrives and nothing
   * is written. They are at most 1,000.
   * @returns {number}
   */
  timeout() {
    return native.gossiperTimeout(this.#gossiper)
  }

  /**
   * Whether the host has the members and the keys of its cluster. It stays ready.
   *
   * The first hosts of a cluster are ready after three intervals. A host whose seeds are all silent
   * does not become ready, unless it is one of its seeds.
   * @returns {boolean}
   */
  get isReady() {
    return native.gossiperIsReady(this.#gossiper)
  }

  /**
   * All members that have not left or been evicted, including this host, sorted by id.
   * @returns {GossiperMember<E>[]}
   */
  members() {
    return native.gossiperMembers(this.#gossiper, this.#handle.host)
  }

  /**
   * The numbers for monitoring, such as `membersAlive` and `bytesIn`. Later versions can add names.
   * @returns {Record<string, number>}
   */
  counters() {
    /** @type {[string, number][]} */
    const counters = native.gossiperCounters(this.#gossiper)
    return Object.fromEntries(counters.map(([name, value]) => [camelCase(name), value]))
  }

  /**
   * Whether the program can stop after `host.leave()`, or after `host.close()` of a host with a
   * file. That is so when a member that stays has confirmed the host's whole state, or when nobody
   * is left to tell. Set a deadline.
   *
   * After such a close, the gossiper works for two more intervals, and at least two seconds, so
   * that its live members show the host as stopped.
   * @returns {boolean}
   */
  get hasLeft() {
    return native.gossiperHasLeft(this.#gossiper)
  }
}

exports.Gossiper = Gossiper
