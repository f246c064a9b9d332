'use strict'

const { EventEmitter } = require('node:events')
const { inspect } = require('node:util')
const { checkInteger, checkOptions, checkType } = require('./arguments.js')
const { decode, decodeUpdates } = require('./decode.js')
const { checkEncoding, encodeName, encodeOptionalName } = require('./encoding.js')
const { native, toBuffer } = require('./native.js')

const GET_OPTIONS = ['participant', 'encoding']

/** @import { Encoding, Name, Update, Value, Word } from './encoding.js' */

/**
 * The events of a host. `newListener` and `removeListener` are inherited from `EventEmitter`.
 * @template {Encoding} E
 * @typedef {object} Events
 * @property {[import('./changes.js').Change<E>]} change
 * @property {[string | symbol]} newListener
 * @property {[string | symbol]} removeListener
 */

/**
 * The base class of `Host`, with the methods that read its own map and its copies of other
 * participants' maps. These methods also work after `close`.
 * @template {Encoding} [E='utf8']
 * @extends {EventEmitter<Events<E>>}
 */
class Maps extends EventEmitter {
  #handle

  /** @param {import('./handle.js').Handle} handle */
  constructor(handle) {
    super()
    this.#handle = handle
  }

  /** The text that `console.log` shows. */
  [inspect.custom]() {
    return `${this.constructor.name} ${inspect(this.id)}`
  }

  /**
   * The id of the host's own participant. A node's default id can gain a suffix until `waitReady`
   * resolves. Later, it changes only if a running member turns out to have the same one.
   * @returns {Name<E>}
   */
  get id() {
    return native.id(this.#handle.host)
  }

  /** The generation of the host's own participant. It grows with `renew`. @returns {bigint} */
  get generation() {
    return native.generation(this.#handle.host)
  }

  /**
   * The newest value of a key, or `undefined` if the key does not exist.
   * @template {Encoding} [F=E]
   * @param {Word} key
   * @param {object} [options]
   * @param {Word} [options.participant] The owner of the key. Default: the host itself.
   * @param {F} [options.encoding] Default: the host's encoding.
   * @returns {Value<F> | undefined}
   */
  get(key, options = {}) {
    const { participant, encoding } = checkOptions(options, GET_OPTIONS)
    const form = encoding === undefined ? this.#handle.encoding : checkEncoding(encoding)
    const name = encodeName(key)
    if (form === 'buffer') {
      const bytes = native.getRaw(this.#handle.host, name, encodeOptionalName(participant))
      return /** @type {any} */ (bytes === null ? undefined : toBuffer(bytes))
    }
    const value =
      participant === undefined
        ? native.get(this.#handle.host, name)
        : native.getFrom(this.#handle.host, encodeName(participant), name)
    return decode(this.#handle, key, value, form)
  }

  /**
   * The newest value of one key from every participant that has this key, by participant.
   * @param {Word} key
   * @returns {Map<Name<E>, Value<E>>}
   */
  getFromAll(key) {
    return this.#getFromMany(key, false)
  }

  /**
   * Like `getFromAll`, but without the members that are suspect, failed or stopped.
   * @param {Word} key
   * @returns {Map<Name<E>, Value<E>>}
   */
  getFromAlive(key) {
    return this.#getFromMany(key, true)
  }

  /**
   * @param {Word} key
   * @param {boolean} onlyAlive
   */
  #getFromMany(key, onlyAlive) {
    /** @type {any[]} */
    const all = native.getFromAll(this.#handle.host, encodeName(key), onlyAlive)
    return new Map(all.map(([id, value]) => [id, decode(this.#handle, key, value)]))
  }

  /**
   * All stored updates of a key, newest first.
   * @param {Word} key
   * @param {Word} [participant] Default: the host itself.
   * @returns {Update<E>[]}
   */
  history(key, participant) {
    return decodeUpdates(
      this.#handle,
      native.history(this.#handle.host, encodeName(key), encodeOptionalName(participant)),
    )
  }

  /**
   * The keys of a participant (by default, of the host itself) with their newest values, sorted by
   * key. `new Map(host.entries())` is a copy of the map.
   * @param {Word} [participant]
   * @returns {[Name<E>, Value<E>][]}
   */
  entries(participant) {
    const rows = decodeUpdates(
      this.#handle,
      native.entries(this.#handle.host, encodeOptionalName(participant)),
    )
    return rows.map(({ key, value }) => [key, value])
  }

  /**
   * All stored updates of a participant (by default, the host itself), sorted by version.
   * @param {Word} [participant]
   * @returns {Update<E>[]}
   */
  updates(participant) {
    return decodeUpdates(
      this.#handle,
      native.updates(this.#handle.host, encodeOptionalName(participant)),
    )
  }

  /**
   * The sorted ids of all participants with this status, including the host itself.
   * @param {'present' | 'left' | 'evicted' | 'all'} [status]
   * @returns {Name<E>[]}
   */
  participants(status = 'present') {
    return native.participants(
      this.#handle.host,
      status === 'all' ? undefined : checkType('status', status, 'string'),
    )
  }

  /**
   * The state of a member, or `undefined` if the participant is not present. It comes from the node
   * or the gossiper, or from `mark`.
   * @param {Word} participant
   * @returns {'alive' | 'suspect' | 'failed' | 'stopped' | undefined}
   */
  memberState(participant) {
    return native.memberState(this.#handle.host, encodeName(participant)) ?? undefined
  }

  /**
   * Whether a participant is present, has left or was evicted. It is `undefined` if unknown.
   * @param {Word} participant
   * @returns {'present' | 'left' | 'evicted' | undefined}
   */
  presence(participant) {
    return native.status(this.#handle.host, encodeName(participant)) ?? undefined
  }

  /**
   * Another name for `presence`.
   * @param {Word} participant
   */
  status(participant) {
    return this.presence(participant)
  }

  /**
   * The newest version that this host has of a participant (by default, the host itself), or 0 if
   * the participant is unknown.
   * @param {Word} [participant]
   * @returns {number}
   */
  maxVersion(participant) {
    return native.maxVersion(this.#handle.host, encodeOptionalName(participant))
  }

  /**
   * The version up to which a participant's map is compacted: free of replaced values and
   * tombstones.
   * @param {Word} [participant]
   * @returns {number | undefined}
   */
  compactedVersion(participant) {
    return native.gcVersion(this.#handle.host, encodeOptionalName(participant)) ?? undefined
  }

  /**
   * Another name for `compactedVersion`.
   * @param {Word} [participant]
   */
  gcVersion(participant) {
    return this.compactedVersion(participant)
  }

  /**
   * The generation of a participant.
   * @param {Word} participant
   * @returns {bigint | undefined}
   */
  generationOf(participant) {
    return native.generation(this.#handle.host, encodeName(participant)) ?? undefined
  }

  /**
   * The milliseconds since the participant was last known to be alive.
   * @param {Word} participant
   * @returns {number | undefined}
   */
  lastHeard(participant) {
    return native.lastHeard(this.#handle.host, encodeName(participant)) ?? undefined
  }

  /**
   * The milliseconds since the host's copy of the participant was last known to be complete.
   * @param {Word} participant
   * @returns {number | undefined}
   */
  staleness(participant) {
    return native.staleness(this.#handle.host, encodeName(participant)) ?? undefined
  }

  /**
   * The version of this host's own map that `peer` has acknowledged.
   * @param {Word} peer
   * @returns {number | undefined}
   */
  ackedVersion(peer) {
    return native.ackedVersion(this.#handle.host, encodeName(peer)) ?? undefined
  }

  /**
   * The number of peers that hold this version of the host's own map, or a later one.
   * @param {number} version
   * @returns {number}
   */
  ackedBy(version) {
    return native.ackedBy(this.#handle.host, checkInteger('version', version) ?? 0)
  }

  /**
   * The number of received messages that revealed another process using this host's id.
   * @returns {number}
   */
  get conflicts() {
    return native.counters(this.#handle.host).conflicts
  }

  /**
   * The number of times that new updates could not be applied. The host asks for them again.
   * @returns {number}
   */
  get skipped() {
    return native.counters(this.#handle.host).skipped
  }

  /**
   * The number of departed participants that the host has forgotten to stay within the limit
   * `departed`.
   * @returns {number}
   */
  get forgotten() {
    return native.counters(this.#handle.host).forgotten
  }

  /**
   * The budget, in bytes, needed to send the largest update that was too large for the last answer.
   * It is 0 if there was no such update.
   * @returns {number}
   */
  get roomNeeded() {
    return native.counters(this.#handle.host).roomNeeded
  }

  /**
   * The number of messages that the host has refused, by reason.
   * @returns {Record<'malformed' | 'foreign' | 'tooLarge' | 'unsealed' | 'unknownSecret', number>}
   */
  get refusedMessages() {
    return native.refusedMessages(this.#handle.host)
  }
}

exports.Maps = Maps
