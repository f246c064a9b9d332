'use strict'

const { randomUUID } = require('node:crypto')
const { bytes, checkOptions, checkSecrets, typed, whole } = require('./arguments.js')
const { Batch } = require('./batch.js')
const { Changes, read, select } = require('./changes.js')
const { encode, word } = require('./encoding.js')
const { emitChanges } = require('./events.js')
const { Handle } = require('./handle.js')
const { Maps } = require('./maps.js')
const { native, unpack } = require('./native.js')
const { openHost, restoreHost } = require('./options.js')
const { HostPromises } = require('./promises.js')
const { SharedMap } = require('./shared.js')
const { Exchange, GossipStream } = require('./streams.js')
const { waitUntil } = require('./wait.js')

/** @typedef {import('./encoding.js').Word} Word */
/** @typedef {import('./encoding.js').Encoding} Encoding */
/** @typedef {import('./changes.js').ChangesOptions} ChangesOptions */

/** The budget of a datagram that every network transports. */
const DATAGRAM = 1200

/**
 * One participant's map, and copies of the maps of all others.
 *
 * A host owns one map, which only it can write. It receives the maps of the other participants from
 * its peers. Every host can write the map `shared`.
 *
 * A `Node` gossips by itself. Any other host needs a program that connects it to its peers, with
 * `createStream` and `exchange`, or with `initiate` and `receive`.
 *
 * The event `change` comes with each `Change`, from the moment when the program begins to listen.
 * Events come a little after their changes, so the last ones can follow `close`. `changes()` begins
 * with everything that the host holds.
 * @template {Encoding} [E='utf8']
 * @extends {Maps<E>}
 */
class Host extends Maps {
  #handle
  /** @type {SharedMap<E>} */
  #shared
  /** @type {HostPromises<E>} */
  #promises
  #watchListeners

  /**
   * @param {Word} [id] The id of this participant, unique in the cluster. Default: a random one.
   * @param {import('./options.js').HostOptions<E>} [options] Unknown options are ignored.
   */
  constructor(id = randomUUID(), options = {}) {
    // `Node` and `restore` pass a host that is open already.
    const handle = id instanceof Handle ? id : openHost(id, checkOptions(options))
    super(handle)
    this.#handle = handle
    this.#shared = new SharedMap(handle)
    this.#promises = new HostPromises(handle)
    this.#watchListeners = emitChanges(this, handle)
  }

  /**
   * As for every `EventEmitter`.
   * @param {[event?: string | symbol]} events
   */
  removeAllListeners(...events) {
    super.removeAllListeners(...events)
    // The host's own listeners are gone too. They notice when the program listens again.
    if (events.length === 0) this.#watchListeners()
    return this
  }

  /**
   * Make a host from a `snapshot`. It has the id, the map and the copies of the earlier host, and
   * starts a new generation.
   * @template {Encoding} [E='utf8']
   * @param {Uint8Array} snapshot
   * @param {import('./options.js').HostOptions<E>} [options] Those of a new host. The state is in
   *   memory.
   * @returns {Host<E>}
   */
  static restore(snapshot, options = {}) {
    return new Host(/** @type {any} */ (restoreHost(snapshot, checkOptions(options))))
  }

  /** The map that every host can write. @returns {SharedMap<E>} */
  get shared() {
    return this.#shared
  }

  /**
   * Set a key of the host's own map. Returns the version of this change. Versions begin at 1. Each
   * change takes the next one, and so does each compaction.
   * @param {Word} key
   * @param {import('./encoding.js').Input<E>} value
   * @param {object} [options]
   * @param {number} [options.ttl] The host deletes the key after this many milliseconds.
   * @returns {number}
   */
  set(key, value, options = {}) {
    const { ttl } = checkOptions(options)
    const text = encode(value, this.#handle.encoding)
    return ttl === undefined
      ? native.set(this.#handle.forChange(), word(key), text)
      : native.setExpiring(this.#handle.forChange(), word(key), text, whole('ttl', ttl))
  }

  /**
   * Delete a key of the host's own map. Returns the version of this change.
   * @param {Word} key
   * @returns {number}
   */
  delete(key) {
    return native.delete(this.#handle.forChange(), word(key))
  }

  /**
   * Make several changes that become visible at once: `host.batch((batch) => batch.set('a', 1))`.
   * Returns their version. If `work` throws, nothing changes.
   * @param {(batch: Batch<E>) => void} work
   * @returns {number}
   */
  batch(work) {
    return native.commit(this.#handle.forChange(), Batch.collect(work, this.#handle.encoding))
  }

  /**
   * Run the periodic work: keys with a `ttl` expire, and silent participants are evicted. Call this
   * about once a second. A node does it by itself.
   * @param {number} [now] Milliseconds since 1970, for tests.
   */
  tick(now) {
    native.tick(this.#handle.forChange(), whole('now', now))
  }

  /**
   * Remove the replaced values and the deleted keys of the host's own map, up to that version. By
   * default, hosts do this by themselves.
   * @param {number} [upTo]
   * @returns {number}
   */
  compact(upTo) {
    return native.compact(this.#handle.forChange(), whole('upTo', upTo))
  }

  /**
   * Leave for good: all hosts delete this participant's map. Returns the version of this change.
   * On a node, call `close` next, which waits until other nodes know.
   * @returns {number}
   */
  leave() {
    return native.leave(this.#handle.forChange())
  }

  /**
   * Come back after `leave` or after an eviction, or write again after a conflict with another
   * process. The host starts a new generation, which this returns.
   * @returns {bigint}
   */
  renew() {
    return native.renew(this.#handle.forChange())
  }

  /**
   * Remove another participant that will not come back, at all hosts.
   * @param {Word} participant
   * @returns {number}
   */
  evict(participant) {
    return native.evict(this.#handle.forChange(), word(participant))
  }

  /**
   * Begin a round: returns a message for a random peer.
   * @param {number} [budget] The maximum size of the message. Default: 1,200 bytes, which fit into
   *   a datagram on every network.
   * @returns {Buffer}
   */
  initiate(budget = DATAGRAM) {
    return unpack(native.initiate(this.#handle.host, whole('budget', budget)))
  }

  /**
   * Receive a message. Returns the answer for its sender. If it is empty, the round is over. If its
   * property `again` is true, the peer has more: call `initiate` at once. An empty message does
   * nothing.
   * @param {Uint8Array} message
   * @param {number} [budget] The maximum size of the answer.
   * @returns {Buffer & { again: boolean }}
   */
  receive(message, budget = DATAGRAM) {
    const given = bytes('message', message)
    const answer = native.receive(this.#handle.forChange(), given, whole('budget', budget))
    // The answer is in a list if the peer has more.
    const again = Array.isArray(answer)
    return Object.assign(unpack(again ? answer[0] : answer), { again })
  }

  /**
   * The responder's end of a connection: `pipeline(socket, host.exchange(), socket)`. Each
   * connection needs its own. It answers any number of rounds, and ends when its input ends.
   * @param {object} [options]
   * @param {boolean} [options.end] Whether it ends after one round. Default: `false`.
   * @param {AbortSignal} [options.signal] Destroys the stream.
   * @param {number} [options.highWaterMark] As for every stream of Node.js.
   */
  exchange(options = {}) {
    const { end = false } = checkOptions(options)
    const exchange = native.exchange(this.#handle.host, typed('end', end, 'boolean'))
    return new Exchange(exchange, this.#handle.news, options)
  }

  /**
   * The initiator's end of a connection: `pipeline(socket, stream, socket)`. Each connection needs
   * its own. A stream with `end: true` fails with `ERR_STREAM_PREMATURE_CLOSE` if the connection
   * ends before the round is complete.
   * @param {object} [options]
   * @param {boolean} [options.end] Whether the stream makes one round and ends. Otherwise, each
   *   call of `gossip()` begins a round. Default: `true`.
   * @param {'pull' | 'push-pull'} [options.mode] Whether only this host receives updates, or both
   *   hosts. Default: `'pull'`.
   * @param {AbortSignal} [options.signal] Destroys the stream.
   * @param {number} [options.highWaterMark] As for every stream of Node.js.
   */
  createStream(options = {}) {
    const { end = true, mode = 'pull' } = checkOptions(options)
    const isOneRound = typed('end', end, 'boolean')
    const stream = native.createStream(this.#handle.host, isOneRound, typed('mode', mode, 'string'))
    return new GossipStream(stream, this.#handle.news, isOneRound, options)
  }

  /**
   * Follow the changes of all maps: `for await (const change of host.changes())`. This begins with
   * everything that the host holds, and ends when the host is closed. A slow reader costs no
   * memory: if a key changes several times, the reader only gets the newest value.
   * @param {ChangesOptions} [options]
   * @returns {Changes<E>}
   */
  changes(options = {}) {
    return new Changes(this.#handle, checkOptions(options))
  }

  /**
   * Read the changes since `cursor`, without waiting.
   * @param {Omit<ChangesOptions, 'signal'> & { limit?: number }} [options] `limit` is the
   *   approximate maximum number of changes. Default: 1,024.
   * @returns {{ changes: import('./changes.js').Change<E>[], cursor: Buffer }}
   */
  readChanges(options = {}) {
    const { limit = 1024 } = checkOptions(options)
    return read(this.#handle, select(options), whole('limit', limit))
  }

  /**
   * Wait until other hosts have what this host holds, so that it survives the end of this process.
   * The host must gossip meanwhile.
   * @param {object} [options]
   * @param {number} [options.version] They have the host's own map up to this version. Default:
   *   they have everything that this host held when the call began.
   * @param {number} [options.peers] The number of hosts that must have it. Default: three, or all
   *   if there are fewer.
   * @param {number} [options.timeout] Milliseconds. Default: wait for ever.
   * @param {AbortSignal} [options.signal] Ends the wait with an `AbortError`.
   * @returns {Promise<void>}
   */
  async waitSeen(options = {}) {
    const { version, peers } = checkOptions(options)
    const goal = [whole('version', version), whole('peers', peers)]
    const wait = native.beginWaitSeen(this.#handle.host, ...goal)
    try {
      await waitUntil((isLast) => native.isSeen(wait, isLast), options)
    } finally {
      native.freeWaitSeen(wait)
    }
  }

  /**
   * The whole host as bytes, for programs with a store of their own. `Host.restore` takes them.
   * @returns {Buffer}
   */
  snapshot() {
    return unpack(native.snapshot(this.#handle.host))
  }

  /**
   * Replace the secrets of the host while it runs. Call this three times on every host, with
   * `[old, new]`, `[new, old]` and `[new]`.
   * @param {(string | Uint8Array)[]} secrets
   */
  setSecrets(secrets) {
    native.setSecrets(this.#handle.host, checkSecrets(secrets))
  }

  /**
   * `set`, `delete`, `batch`, `tick`, `close`, and `shared.set` and `shared.delete` as promises.
   * Use them if the host has a file: the disk can take milliseconds, and the process does other
   * things meanwhile. Keys are written in the order of the calls. A synchronous write, `waitSeen`
   * and `close` first wait for the pending writes.
   */
  get promises() {
    return this.#promises
  }

  /**
   * Close the host. Its file then contains everything, and another host can open it. From now on,
   * only reading works.
   * @returns {void}
   */
  close() {
    native.close(this.#handle.forChange())
  }

  /** Close the host at the end of a block with `await using`. */
  [Symbol.asyncDispose]() {
    return this.promises.close()
  }
}

exports.Host = Host
