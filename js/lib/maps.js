'use strict'

const { EventEmitter } = require('node:events')
const { inspect } = require('node:util')
const { checkOptions, typed, whole } = require('./arguments.js')
const { checkEncoding, decode, decodeAll, optional, word } = require('./encoding.js')
const { native, unpack } = require('./native.js')

/** @typedef {import('./encoding.js').Word} Word */
/** @typedef {import('./encoding.js').Encoding} Encoding */
/**
 * @template {Encoding} E
 * @typedef {import('./encoding.js').Name<E>} Name
 */
/**
 * @template {Encoding} E
 * @typedef {import('./encoding.js').Value<E>} Value
 */
/**
 * @template {Encoding} E
 * @typedef {import('./encoding.js').Update<E>} Update
 */

/**
 * The events of a host. The last two come from Node.js.
 * @template {Encoding} E
 * @typedef {object} Events
 * @property {[import('./changes.js').Change<E>]} change
 * @property {[string | symbol]} newListener
 * @property {[string | symbol]} removeListener
 */

/**
 * Everything that a host holds: its own map, and copies of the maps of all others. These methods of
 * `Host` read it. They also work after `close`.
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

  /** The id of the host's own participant. @returns {Name<E>} */
  get id() {
    return native.id(this.#handle.host)
  }

  /** The generation of the host's own participant. It grows with `renew`. @returns {bigint} */
  get generation() {
    return native.generation(this.#handle.host)
  }

  /**
   * The newest value of a key. `undefined`: there is no such key.
   * @template {Encoding} [F=E]
   * @param {Word} key
   * @param {object} [options]
   * @param {Word} [options.participant] The owner of the key. Default: the host itself.
   * @param {F} [options.encoding] Default: that of the host.
   * @returns {Value<F> | undefined}
   */
  get(key, options = {}) {
    const { participant, encoding } = checkOptions(options)
    const form = encoding === undefined ? this.#handle.encoding : checkEncoding(encoding)
    const name = word(key)
    if (form === 'buffer') {
      const bytes = native.getRaw(this.#handle.host, name, optional(participant))
      return /** @type {any} */ (bytes === null ? undefined : unpack(bytes))
    }
    const value =
      participant === undefined
        ? native.get(this.#handle.host, name)
        : native.getFrom(this.#handle.host, word(participant), name)
    return decode(value, form)
  }

  /**
   * The newest value of one key from every participant that has this key, by participant.
   * @param {Word} key
   * @returns {Map<Name<E>, Value<E>>}
   */
  getFromAll(key) {
    /** @type {any[]} */
    const all = native.getFromAll(this.#handle.host, word(key))
    return new Map(all.map(([id, value]) => [id, decode(value, this.#handle.encoding)]))
  }

  /**
   * All values of a key that are stored, the newest first.
   * @param {Word} key
   * @param {Word} [participant] Default: the host itself.
   * @returns {Update<E>[]}
   */
  history(key, participant) {
    return decodeAll(
      native.history(this.#handle.host, word(key), optional(participant)),
      this.#handle.encoding,
    )
  }

  /**
   * The keys of a participant (by default, of the host itself) with their newest values, sorted by
   * key. `new Map(host.entries())` is a copy of the map.
   * @param {Word} [participant]
   * @returns {[Name<E>, Value<E>][]}
   */
  entries(participant) {
    const rows = decodeAll(
      native.entries(this.#handle.host, optional(participant)),
      this.#handle.encoding,
    )
    return rows.map(({ key, value }) => [key, value])
  }

  /**
   * All updates of a participant (by default, of the host itself) that are stored, by version.
   * @param {Word} [participant]
   * @returns {Update<E>[]}
   */
  updates(participant) {
    return decodeAll(
      native.updates(this.#handle.host, optional(participant)),
      this.#handle.encoding,
    )
  }

  /**
   * The ids of the participants, sorted. The host itself is one of them.
   * @param {'present' | 'left' | 'evicted' | 'all'} [status]
   * @returns {Name<E>[]}
   */
  participants(status = 'present') {
    return native.participants(
      this.#handle.host,
      status === 'all' ? undefined : typed('status', status, 'string'),
    )
  }

  /**
   * Whether a participant is there. `undefined`: the host does not know it.
   * @param {Word} participant
   * @returns {'present' | 'left' | 'evicted' | undefined}
   */
  status(participant) {
    return native.status(this.#handle.host, word(participant)) ?? undefined
  }

  /**
   * The version that the host's copy of a participant (by default, of itself) has reached. 0: the
   * host does not know it.
   * @param {Word} [participant]
   * @returns {number}
   */
  maxVersion(participant) {
    return native.maxVersion(this.#handle.host, optional(participant))
  }

  /**
   * The version up to which the map of a participant has no replaced values and no deleted keys.
   * @param {Word} [participant]
   * @returns {number | undefined}
   */
  gcVersion(participant) {
    return native.gcVersion(this.#handle.host, optional(participant)) ?? undefined
  }

  /**
   * The generation of a participant.
   * @param {Word} participant
   * @returns {bigint | undefined}
   */
  generationOf(participant) {
    return native.generation(this.#handle.host, word(participant)) ?? undefined
  }

  /**
   * The milliseconds since the participant was last known to be alive.
   * @param {Word} participant
   * @returns {number | undefined}
   */
  lastHeard(participant) {
    return native.lastHeard(this.#handle.host, word(participant)) ?? undefined
  }

  /**
   * The milliseconds since the host's copy of the participant was last known to be complete.
   * @param {Word} participant
   * @returns {number | undefined}
   */
  staleness(participant) {
    return native.staleness(this.#handle.host, word(participant)) ?? undefined
  }

  /**
   * The version of this host's own map that `peer` holds, as the peer has said.
   * @param {Word} peer
   * @returns {number | undefined}
   */
  ackedVersion(peer) {
    return native.ackedVersion(this.#handle.host, word(peer)) ?? undefined
  }

  /**
   * The number of peers that hold this version of the host's own map, or a later one.
   * @param {number} version
   * @returns {number}
   */
  ackedBy(version) {
    return native.ackedBy(this.#handle.host, whole('version', version) ?? 0)
  }

  /**
   * The number of messages that brought news of another process under this host's id.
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
   * The number of departed participants that the host has forgotten: there were too many.
   * @returns {number}
   */
  get forgotten() {
    return native.counters(this.#handle.host).forgotten
  }

  /**
   * The budget that the last answer would have needed for its largest update. 0: none waits.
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
