'use strict'

const { checkBytes, checkInteger, checkOptions, checkType, wrongType } = require('./arguments.js')
const { checkEncoding, encodeName } = require('./encoding.js')
const { Handle, handles } = require('./handle.js')
const { Host } = require('./host.js')
const { native, toBuffer } = require('./native.js')
const { camelCase } = require('./option-table.js')
const { gossiperSettings, variables } = require('./options.js')

/** The options that are numbers, in the order in which the addon takes them. */
const NUMBERS = ['budget', 'interval', 'bytesPerSecond', 'failureTimeout', 'evictAfter']

/** @import { Encoding, Word } from './encoding.js' */
/** @import { GossiperHostOptions } from './options.js' */

/**
 * The options of a `Gossiper`. Times are in milliseconds.
 * @typedef {object} GossiperOptions
 * @property {Word} address Where the other members reach this one.
 * @property {Word[]} [seeds] Addresses at which members may be found. Give all members the same
 *   two or three.
 * @property {number} [budget] The maximum size of a datagram. It must be the same for all members.
 *   Default: 1,200 bytes.
 * @property {number} [interval] The time between two rounds that this member starts, from 10 ms to
 *   a day. Default: a second, or a tenth of a shorter `failureTimeout`.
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
 * The addon's gossiper of each host that `createWithHost` has returned, until a `Gossiper` has it.
 * @type {WeakMap<object, unknown>}
 */
const created = new WeakMap()

/**
 * Create a gossiper and its host in the addon. Pass the result to the constructor of `Gossiper`.
 * @param {GossiperHostOptions<Encoding>} options
 * @param {string[]} variables
 * @param {string} [local] The address of the UDP socket, if there is one.
 * @returns {Host<any>}
 */
function createWithHost(options, variables, local) {
  const encoding = checkEncoding(options.encoding)
  const settings = gossiperSettings(options)
  const gossiper = local
    ? native.createUdpGossiper(settings, variables, local)
    : native.createGossiperWithHost(settings, variables)
  const handle = new Handle(native.gossiperHost(gossiper, encoding !== 'buffer'), encoding)
  const host = new Host(/** @type {any} */ (handle), { onWarning: options.onWarning })
  created.set(host, gossiper)
  return host
}

/**
 * Create a gossiper in the addon, for a host of the program.
 * @param {Handle} handle
 * @param {GossiperOptions} options
 */
function createForHost(handle, options) {
  const { address, seeds = [] } = checkOptions(options, ['address', 'seeds', ...NUMBERS])
  if (!Array.isArray(seeds)) throw wrongType('seeds', 'an array of addresses', seeds)
  return native.createGossiper(
    handle.forChange(),
    encodeName(address, 'address'),
    Array.from(seeds, (seed) => encodeName(seed, 'an item of seeds')),
    ...NUMBERS.map((name) => checkInteger(name, Reflect.get(options, name))),
  )
}

/**
 * Runs a whole cluster over your own transport of datagrams. It finds the peers of a host, keeps it
 * up to date, and notices which members have failed. It has no timer and no socket.
 *
 * An address is 1 to 255 bytes that your program can send to. The gossiper ticks its host. For UDP,
 * `gossip` also carries the datagrams.
 * @template {import('./encoding.js').Encoding} [E='utf8']
 */
class Gossiper {
  #host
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
    this.#host = host
    this.#handle = handle
    this.#gossiper = created.get(host) ?? createForHost(handle, options)
    created.delete(host)
  }

  /**
   * Create a gossiper and its `host` with the options of the environment: `PLASMID_ADVERTISE`,
   * `PLASMID_SEEDS`, `PLASMID_SECRETS` and so on. They override the `defaults`. The option
   * `advertise` is the address at which the other members reach this one.
   * @template {Encoding} [E='utf8']
   * @param {GossiperHostOptions<E>} [defaults]
   * @returns {Gossiper<E>}
   */
  static fromEnv(defaults = {}) {
    const host = createWithHost(checkOptions(defaults), variables())
    return new Gossiper(host, /** @type {any} */ (defaults))
  }

  /** The host for which this gossips. */
  get host() {
    return this.#host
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
   * Tell the gossiper that a datagram could not be sent. The host warns at most once a minute, and
   * the datagram counts as lost.
   * @param {Word} address
   * @param {string} reason
   */
  onSendError(address, reason) {
    const text = checkType('reason', reason, 'string')
    native.gossiperOnSendError(this.#gossiper, encodeName(address, 'address'), text)
  }

  /**
   * The milliseconds from the last call until `transmit` has work, if nothing arrives and nothing
   * is written. They are at most 1,000, and 0 after the start of a `waitSeen`.
   * @returns {number}
   */
  timeout() {
    return native.gossiperTimeout(this.#gossiper)
  }

  /**
   * Whether the host has the members and the keys of its cluster. It stays ready.
   *
   * By default, the first hosts of a cluster are ready after three seconds. A host whose seeds are
   * all silent does not become ready, unless it is one of its seeds.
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
   * The `counters` in the text format of Prometheus. Serve it with the content type
   * `text/plain; version=0.0.4`.
   * @returns {string}
   */
  metrics() {
    return native.gossiperMetrics(this.#gossiper)
  }

  /**
   * A message for each current problem, such as a silent seed, a sender with another secret, a slow
   * link, or members with different limits.
   * @returns {string[]}
   */
  problems() {
    return native.gossiperProblems(this.#gossiper)
  }

  /**
   * A diagnostic report: statistics, members, open channels, current problems and the last warning
   * of each kind.
   * @returns {Record<string, any>}
   */
  report() {
    return JSON.parse(native.gossiperReport(this.#gossiper))
  }

  /**
   * End the membership, and close the host. Returns `true` when that is done. Until then, keep the
   * gossiper running, and call this again after each `transmit`.
   *
   * A host with a file stays a member, and the others show it as stopped. Any other host leaves.
   * The close ends when a member has confirmed the host's state, or after eight seconds. While that
   * state is still on its way, it lasts up to five minutes.
   *
   * Throws `ERR_PLASMID_UNCONFIRMED` if shared writes or messages of a host without a file may be
   * lost. The host is closed even then.
   * @returns {boolean}
   */
  pollClose() {
    return native.gossiperPollClose(this.#gossiper, this.#handle.forChange())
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
exports.createWithHost = createWithHost
