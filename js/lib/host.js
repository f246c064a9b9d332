'use strict'

const { randomUUID } = require('node:crypto')
const {
  checkBytes,
  checkInteger,
  checkOptions,
  checkSecrets,
  checkType,
} = require('./arguments.js')
const { Batch } = require('./batch.js')
const { Changes, checkSelection, readPage } = require('./changes.js')
const { encode, encodeName } = require('./encoding.js')
const { emitChanges } = require('./events.js')
const { Handle, handles } = require('./handle.js')
const { Live } = require('./live.js')
const { Maps } = require('./maps.js')
const { readMessages } = require('./messages.js')
const { native, toBuffer } = require('./native.js')
const { openHost, restoreHost } = require('./options.js')
const { HostPromises } = require('./promises.js')
const { Publisher } = require('./publish.js')
const { SharedMap } = require('./shared.js')
const { Exchange, GossipStream } = require('./streams.js')
const { Totals } = require('./totals.js')
const { waitUntil } = require('./wait.js')
const { forwardWarnings } = require('./warnings.js')

const STREAM_OPTIONS = ['end', 'push', 'signal', 'highWaterMark']
const FEED_OPTIONS = ['cursor', 'prefix', 'participant']

/** @import { ChangesOptions } from './changes.js' */
/** @import { Encoding, Word } from './encoding.js' */

/** The default message size limit, in bytes. It fits in a datagram on any network. */
const DEFAULT_BUDGET = 1200

/**
 * One participant's map, and copies of the maps of all others.
 *
 * A host owns one map, which only it can write. It receives the maps of the other participants from
 * its peers. Every host can write the map `shared`.
 *
 * A `Node` gossips by itself. With a plain `Host`, your program provides the transport: use
 * `createStream` and `exchange` for streams, or a `Gossiper` for datagrams.
 *
 * The host emits a `change` event for each `Change` that happens after a listener is added. Events
 * are asynchronous, so the last ones can arrive after `close`. To receive the existing state too,
 * use `changes()`.
 * @template {Encoding} [E='utf8']
 * @extends {Maps<E>}
 */
class Host extends Maps {
  #handle
  #flushWarnings
  /** @type {SharedMap<E>} */
  #shared
  /** @type {HostPromises<E>} */
  #promises
  #watchListeners

  /**
   * @param {Word} [id] The id of this participant, unique in the cluster. Default: a random one.
   * @param {import('./options.js').HostOptions<E>} [options]
   */
  constructor(id = randomUUID(), options = {}) {
    // `Node` and `restore` pass the handle of an open host in place of the id.
    const handle = id instanceof Handle ? id : openHost(id, checkOptions(options))
    super(handle)
    this.#handle = handle
    handles.set(this, handle)
    this.#shared = new SharedMap(handle)
    this.#promises = new HostPromises(handle)
    this.#watchListeners = emitChanges(this, handle)
    this.#flushWarnings = options.onWarning && forwardWarnings(handle, options.onWarning)
  }

  /**
   * Remove listeners, like `EventEmitter.removeAllListeners`.
   * @param {[event?: string | symbol]} events
   */
  removeAllListeners(...events) {
    super.removeAllListeners(...events)
    // Without an argument, that call also removes the internal listeners that start and stop
    // `change` events. Reinstall them.
    if (events.length === 0) this.#watchListeners()
    return this
  }

  /**
   * Create a host from a `snapshot`. It has the id, the map and the copies of the original host,
   * and starts a new generation.
   * @template {Encoding} [E='utf8']
   * @param {Uint8Array} snapshot
   * @param {import('./options.js').HostOptions<E>} [options] The same as for the constructor,
   *   except that `state` cannot be a `DurableState`.
   * @returns {Host<E>}
   */
  static restore(snapshot, options = {}) {
    return new Host(/** @type {any} */ (restoreHost(snapshot, checkOptions(options))), options)
  }

  /** The map that every host can write. @returns {SharedMap<E>} */
  get shared() {
    return this.#shared
  }

  /**
   * Set a key of the host's own map. Returns the version of this change. Versions start at 1, and
   * increase by one with each change and each compaction.
   * @param {Word} key
   * @param {import('./encoding.js').Input<E>} value
   * @param {object} [options]
   * @param {number} [options.ttl] The host deletes the key after this many milliseconds.
   * @returns {number}
   */
  set(key, value, options = {}) {
    const { ttl } = checkOptions(options, ['ttl'])
    const text = encode(value, this.#handle.encoding)
    const host = this.#handle.forChange()
    if (ttl === undefined) return native.set(host, encodeName(key), text)
    return native.setExpiring(host, encodeName(key), text, checkInteger('ttl', ttl))
  }

  /**
   * Delete a key of the host's own map. Returns the version of this change.
   * @param {Word} key
   * @returns {number}
   */
  delete(key) {
    return native.delete(this.#handle.forChange(), encodeName(key))
  }

  /**
   * Apply several writes atomically: `host.batch((batch) => batch.set('a', 1))`. Returns the
   * version of the batch. If `work` throws, nothing changes.
   * @param {(batch: Batch<E>) => void} work
   * @returns {number}
   */
  batch(work) {
    return native.commit(this.#handle.forChange(), Batch.collect(work, this.#handle.encoding))
  }

  /**
   * Run the periodic work: keys with a `ttl` expire, and silent participants are evicted. Call this
   * about once a second. A node does it by itself.
   * @param {number} [now] A time of your own in milliseconds since 1970, for tests. The host's
   *   time then stands still until the next tick. Otherwise the host follows the system's clock.
   */
  tick(now) {
    native.tick(this.#handle.forChange(), checkInteger('now', now))
  }

  /**
   * The milliseconds to wait before the next write, so that rounds in datagrams keep up. They count
   * from the last `tick`, and are 0 without the option `writesPerMinute`. No write is refused.
   * @returns {number}
   */
  writeDelay() {
    return native.writeDelay(this.#handle.host)
  }

  /**
   * Remove replaced values and tombstones from the host's own map, up to version `upTo` if given.
   * By default, hosts compact automatically.
   * @param {number} [upTo]
   * @returns {number}
   */
  compact(upTo) {
    return native.compact(this.#handle.forChange(), checkInteger('upTo', upTo))
  }

  /**
   * Leave the cluster: all hosts delete this participant's map. Returns the version of this change.
   * On a node, call `close` next, which waits until other nodes have received the change.
   * @returns {number}
   */
  leave() {
    return native.leave(this.#handle.forChange())
  }

  /**
   * Start a new generation, and return it. Use this to rejoin after `leave` or an eviction, or to
   * resume writing after a conflict with another process that used the same id.
   * @returns {bigint}
   */
  renew() {
    return native.renew(this.#handle.forChange())
  }

  /**
   * Remove another participant from all hosts. Use this if it is permanently gone.
   * @param {Word} participant
   * @returns {number}
   */
  evict(participant) {
    return native.evict(this.#handle.forChange(), encodeName(participant))
  }

  /**
   * Set the state of another member, for programs with a failure detector of their own. Live views
   * and changes follow the state. It is neither gossiped nor stored. This does nothing for a
   * participant that is not present, and throws on a node.
   * @param {Word} participant
   * @param {'alive' | 'suspect' | 'failed' | 'stopped'} state
   */
  mark(participant, state) {
    const id = encodeName(participant)
    native.mark(this.#handle.forChange(), id, checkType('state', state, 'string'))
  }

  /**
   * Start a round. Returns the first message, which you should send to a random peer.
   * @param {number} [budget] The maximum size of the message. Default: 1,200 bytes, which fit into
   *   a datagram on every network.
   * @returns {Buffer}
   */
  initiate(budget = DEFAULT_BUDGET) {
    return toBuffer(native.initiate(this.#handle.host, checkInteger('budget', budget)))
  }

  /**
   * Handle a message from a peer. Returns the answer to send back, or an empty buffer if the round
   * is over. If the result's `again` property is true, the peer has more updates: call `initiate`
   * immediately. An empty `message` is ignored.
   * @param {Uint8Array} message
   * @param {number} [budget] The maximum size of the answer.
   * @returns {Buffer & { again: boolean }}
   */
  receive(message, budget = DEFAULT_BUDGET) {
    const given = checkBytes('message', message)
    const answer = native.receive(this.#handle.forChange(), given, checkInteger('budget', budget))
    // The addon signals `again` by wrapping the answer in an array.
    const again = Array.isArray(answer)
    return Object.assign(toBuffer(again ? answer[0] : answer), { again })
  }

  /**
   * Create the responder's stream for one connection: `pipeline(socket, host.exchange(), socket)`.
   * By default, the stream answers any number of rounds, and ends when its input ends.
   * @param {object} [options]
   * @param {boolean} [options.end] Whether the stream ends after one round. Default: `false`.
   * @param {boolean} [options.push] Whether writes flow at once, as in `createStream`. Default:
   *   `false`.
   * @param {boolean} [options.readOnly] Whether the peer may only read. It gets the whole state,
   *   but its updates are dropped, and it counts neither as a member nor for `waitSeen`. To show
   *   only some keys, and to limit the peer's rate, use `publish`. Default: `false`.
   * @param {AbortSignal} [options.signal] Destroys the stream.
   * @param {number} [options.highWaterMark] The buffer threshold, as for any Node.js stream.
   */
  exchange(options = {}) {
    const {
      end = false,
      push = false,
      readOnly = false,
    } = checkOptions(options, [...STREAM_OPTIONS, 'readOnly'])
    const exchange = native.exchange(
      this.#handle.host,
      checkType('end', end, 'boolean'),
      checkType('push', push, 'boolean'),
      checkType('readOnly', readOnly, 'boolean'),
    )
    return new Exchange(exchange, this.#handle, options)
  }

  /**
   * Show the keys with a prefix to followers, such as browser tabs that call `follow`:
   * `host.publish({ prefix: 'flags/', server })`. Followers can change nothing, and see no other
   * key. A plain host must call `tick`, so that keys expire.
   * @param {import('./publish.js').PublishOptions} options
   * @returns {Publisher}
   */
  publish(options) {
    return new Publisher(this.#handle, options, () => true)
  }

  /**
   * Create the initiator's stream for one connection: `pipeline(socket, stream, socket)`. A stream
   * with `end: true` fails with `ERR_STREAM_PREMATURE_CLOSE` if the connection ends before the
   * round is complete.
   * @param {object} [options]
   * @param {boolean} [options.end] Whether the stream runs one round and ends. Otherwise, each call
   *   to `gossip()` starts a round. Default: `true`.
   * @param {'pull' | 'push-pull'} [options.mode] Whether only this host receives updates, or both
   *   hosts. Default: `'pull'`.
   * @param {boolean} [options.push] Whether own and shared writes flow at once, without a round.
   *   This needs `end: false`. Pushes start after the first round, if the other end has `push` too.
   *   With the mode `'pull'`, this end only receives them. Keep calling `gossip()` now and then,
   *   for the changes of other participants. Default: `false`.
   * @param {AbortSignal} [options.signal] Destroys the stream.
   * @param {number} [options.highWaterMark] The buffer threshold, as for any Node.js stream.
   */
  createStream(options = {}) {
    const {
      end = true,
      mode = 'pull',
      push = false,
    } = checkOptions(options, [...STREAM_OPTIONS, 'mode'])
    const isOneRound = checkType('end', end, 'boolean')
    const stream = native.createStream(
      this.#handle.host,
      isOneRound,
      checkType('mode', mode, 'string'),
      checkType('push', push, 'boolean'),
    )
    return new GossipStream(stream, this.#handle, isOneRound, options)
  }

  /**
   * Iterate over the changes of all maps: `for await (const change of host.changes())`. The
   * iterator starts with the host's full state, and ends when the host is closed. Nothing is queued
   * for a slow reader: if a key changes several times, the reader gets only the newest value.
   * @param {ChangesOptions} [options]
   * @returns {Changes<E>}
   */
  changes(options = {}) {
    return new Changes(this.#handle, checkOptions(options, [...FEED_OPTIONS, 'signal']))
  }

  /**
   * Return a live view of the own keys with a prefix, of all members that are alive.
   * @param {Word} prefix
   * @returns {Live<E>}
   */
  live(prefix) {
    return new Live(this.#handle, prefix, false)
  }

  /**
   * Send a message to the readers of all members, including this one. This never waits for a peer.
   * The topic, the value and 192 more bytes must fit into the limit `valueBytes`.
   * @param {Word} topic
   * @param {import('./encoding.js').Input<E>} value
   */
  broadcast(topic, value) {
    const bytes = encode(value, this.#handle.encoding)
    native.broadcast(this.#handle.forChange(), encodeName(topic, 'topic'), bytes)
  }

  /**
   * Like `broadcast`, but only the readers of one member get the message. All other members carry
   * it, so it is no secret from them. Throws if the host knows no such member.
   * @param {Word} member
   * @param {Word} topic
   * @param {import('./encoding.js').Input<E>} value
   */
  send(member, topic, value) {
    const [id, bytes] = [encodeName(member, 'member'), encode(value, this.#handle.encoding)]
    native.send(this.#handle.forChange(), id, encodeName(topic, 'topic'), bytes)
  }

  /**
   * Iterate with `for await` over the messages that are sent after this call, until the host is
   * closed. Each comes once, in the order of its sender. The host queues up to 32 MiB of them.
   * @param {Word} [prefix] Only the topics that start with this.
   * @param {{ signal?: AbortSignal }} [options]
   * @returns {import('./reader.js').Reader<import('./messages.js').Message<E>>}
   */
  messages(prefix = '', options = {}) {
    return readMessages(this.#handle, prefix, options)
  }

  /**
   * Return the totals whose keys start with a prefix.
   * @param {Word} prefix
   * @returns {Totals<E>}
   */
  totals(prefix) {
    return new Totals(this.#handle, prefix)
  }

  /**
   * Read the changes since `cursor`, without waiting.
   * @param {Omit<ChangesOptions, 'signal'> & { limit?: number }} [options] `limit` is the
   *   approximate maximum number of changes. Default: 1,024.
   * @returns {{ changes: import('./changes.js').Change<E>[], cursor: Buffer }}
   */
  readChanges(options = {}) {
    const { limit = 1024 } = checkOptions(options, [...FEED_OPTIONS, 'limit'])
    return readPage(this.#handle, checkSelection(options), checkInteger('limit', limit))
  }

  /**
   * Wait until peers have received this host's state, so that the state outlives this process. The
   * host must keep gossiping during the wait. It fails with `ERR_PLASMID_LIMIT` if peers refuse a
   * write, and too few others are left.
   * @param {object} [options]
   * @param {number} [options.version] Wait only for the host's own map, up to this version.
   *   Default: wait for the host's full state at the time of the call.
   * @param {number | 'all'} [options.peers] The number of peers to wait for. Default: three, or all
   *   live peers if there are fewer, but at least one, and another machine while one is alive.
   *   `'all'` waits for all live members, so a node that is ready and alone needs nobody.
   * @param {number} [options.machines] The number of other machines on which a node must confirm
   *   too. With 1, the state outlives this machine. Default: 0.
   * @param {number} [options.timeout] In milliseconds. Default: no timeout.
   * @param {AbortSignal} [options.signal] Ends the wait with an `AbortError`.
   * @returns {Promise<void>}
   */
  async waitSeen(options = {}) {
    const names = ['version', 'peers', 'machines', 'timeout', 'signal']
    const { version, peers, machines = 0 } = checkOptions(options, names)
    const wait = native.beginWaitSeen(
      // A gossiper must ask its members.
      this.#handle.forChange(),
      checkInteger('version', version),
      peers === 'all' ? undefined : checkInteger('peers', peers),
      peers === 'all',
      checkInteger('machines', machines),
    )
    try {
      await waitUntil(this.#handle.news, (isLast) => native.isSeen(wait, isLast), options)
    } finally {
      native.freeWaitSeen(wait)
    }
  }

  /**
   * Serialize the host's state for `Host.restore`. Use this to keep the state in your own storage.
   * @returns {Buffer}
   */
  snapshot() {
    return toBuffer(native.snapshot(this.#handle.host))
  }

  /**
   * Replace the secrets of a running host. To rotate a secret, set `[old, new]` on all hosts, then
   * `[new, old]` on all hosts, and finally `[new]`.
   * @param {(string | Uint8Array)[]} secrets
   */
  setSecrets(secrets) {
    native.setSecrets(this.#handle.host, checkSecrets(secrets))
  }

  /**
   * Like `setSecrets`, with the secrets in a file. It has the form of the option `secretsFile`. If
   * the file cannot be read, or is invalid, this throws, and the host keeps its secrets.
   * @param {string} path
   */
  setSecretsFile(path) {
    native.setSecretsFile(this.#handle.host, checkType('path', path, 'string'))
  }

  /**
   * Asynchronous versions of `set`, `delete`, `batch`, `tick`, `close`, `shared.set` and
   * `shared.delete`. Use them if the host has a file, so that the event loop is not blocked for
   * milliseconds by each disk write. Writes are applied in call order. A synchronous write,
   * `waitSeen` and `close` first wait for the pending writes.
   */
  get promises() {
    return this.#promises
  }

  /**
   * Close the host. If it has a file, this saves the full state and unlocks the file. A closed host
   * is read-only.
   * @returns {void}
   */
  close() {
    try {
      native.close(this.#handle.forChange())
    } finally {
      // The process may exit before a microtask runs.
      this.#flushWarnings?.()
    }
  }

  /** Close the host at the end of a block with `await using`. */
  [Symbol.asyncDispose]() {
    return this.promises.close()
  }
}

exports.Host = Host
