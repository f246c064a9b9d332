'use strict'
// The node behind the adapter for Socket.IO. It carries messages, and knows which servers run.
//
// A namespace has the topic `socket.io/NAME`. The own key of the same name has the ids of a
// member's servers in that namespace. So a new namespace knows its peers without asking them.
//
// An *old server* has plasmid 0.1.3 or earlier. It reads only the format of `node:v8`, and warns of
// any other message. While one may be running, the topic carries a *copy* in that format. The
// message itself then takes `socket.io+NAME`, which old servers ignore.

const { inspect } = require('node:util')
const { deserialize, serialize } = require('node:v8')
const { Node } = require('./node.js')
const { Joiner, plain, split } = require('./socket.io-codec.js')
const { isPackedObject, pack, unpack } = require('./socket.io-msgpack.js')

const ROOT = 'socket.io'
const PREFIX = `${ROOT}/`
const SIDE_PREFIX = `${ROOT}+`

/** Old servers lack this own key. It is no longer than that of a namespace, and equals none. */
const PORTABLE_KEY = `${PREFIX}2`

/** The topic of parts, before the id of their recipient. No namespace can have this name. */
const PARTS = 'parts/'

/** How long after the start a request can wait for the cluster, in milliseconds. */
const PATIENCE_MS = 2000

/** While the node is loading a state, a request waits up to this many times as long. */
const MAX_WAITS = 10

/** A copy ends with these bytes. Old servers ignore the bytes, and the others ignore the copy. */
const COPY_MARK = Buffer.from('\0plasmid copy')

/** An old server gets copies until its heartbeat is this late, in milliseconds. */
const OLD_SERVER_MS = 600_000

/** A sender looks for the keys of old servers at most this often, in milliseconds. */
const LOOK_MS = 10

/**
 * One server in one namespace.
 * @typedef {object} Subscriber
 * @property {string} uid
 * @property {(message: any, member: string) => void} onMessage
 * @property {() => void} onGap
 * @property {() => void} sayGoodbye
 */

/** One node for all namespaces of a server. It closes with the last of them. */
class Bus {
  /** @type {Map<string, Set<Subscriber>>} */
  #namespaces = new Map()
  /** @type {Set<string>} */
  #uids = new Set()
  #joiner = new Joiner()
  #node
  #heartbeatInterval
  /** Until this time, old servers may be unknown. They answer the copy of the first heartbeat. */
  #startEnd = performance.now() + MAX_WAITS * PATIENCE_MS
  /** The time at which the copies for known servers end. */
  #copiesEnd = 0
  #nextLook = 0
  /** This leaves the node open, because the program's own listeners can still emit. */
  #onExit = () =>
    this.#namespaces.forEach((all, name) => all.forEach((one) => this.#withdraw(name, one)))

  /**
   * The search of a new node for its cluster, while that lasts.
   * @type {Promise<void> | undefined}
   */
  search

  /**
   * @param {Partial<import('./options.js').NodeOptions<'buffer'>>} options
   * @param {number} heartbeatInterval
   */
  constructor(options, heartbeatInterval) {
    this.#heartbeatInterval = heartbeatInterval
    this.#node = Node.fromEnv({ cluster: 'socket.io', ...options, encoding: 'buffer' })
    // A state file can hold the keys of a killed server.
    for (const [key] of this.#node.entries()) {
      if (String(key).startsWith(PREFIX)) this.#node.delete(key)
    }
    this.#node.set(PORTABLE_KEY, '')
    const endSearch = () => (this.search = undefined)
    this.search = this.#waitReady(MAX_WAITS).then(endSearch, endSearch)
    // This must run before the listener that closes all nodes.
    process.prependListener('exit', this.#onExit)
    this.#dispatch()
  }

  get isOpen() {
    return this.#uids.size > 0
  }

  /**
   * @param {string} namespace
   * @param {Subscriber} subscriber
   */
  subscribe(namespace, subscriber) {
    this.#uids.add(subscriber.uid)
    this.#namespaces.set(namespace, (this.#namespaces.get(namespace) ?? new Set()).add(subscriber))
    this.#announce(namespace)
  }

  /**
   * @param {string} namespace
   * @param {Subscriber} subscriber
   */
  unsubscribe(namespace, subscriber) {
    this.#withdraw(namespace, subscriber)
    if (!this.#uids.delete(subscriber.uid) || this.isOpen) return
    process.off('exit', this.#onExit)
    this.#node.close().catch(warn)
  }

  /**
   * Return the servers that run a namespace now. Both maps give the member for a server's id.
   * @param {string} namespace
   * @param {Map<string, string>} heard The servers that have sent a message.
   * @returns {Map<string, string>}
   */
  servers(namespace, heard) {
    const running = new Map()
    if (!this.isOpen) return running
    for (const [member, uids] of this.#node.getFromAlive(PREFIX + namespace)) {
      for (const uid of JSON.parse(String(uids))) running.set(uid, String(member))
    }
    for (const [uid, member] of heard) {
      if (!running.has(uid) && this.#runsWithoutKeys(member)) running.set(uid, member)
    }
    return running
  }

  /**
   * @param {string} namespace
   * @param {unknown} message
   * @param {string} [recipient] The id of the only server that needs the message.
   */
  publish(namespace, message, recipient = '') {
    if (!this.isOpen) return
    const data = plain(message)
    const now = performance.now()
    if (now >= this.#nextLook) this.#lookForOldServers(now)
    if (now < Math.max(this.#startEnd, this.#copiesEnd)) {
      // The copy goes first, because a sender at its limit drops its oldest messages.
      this.#broadcast(PREFIX, namespace, recipient, Buffer.concat([serialize(data), COPY_MARK]))
      this.#broadcast(SIDE_PREFIX, namespace, recipient, pack(data))
    } else {
      this.#broadcast(PREFIX, namespace, recipient, pack(data))
    }
  }

  /**
   * This includes failed members, because a paused server reads the messages when it wakes.
   * @param {number} now
   */
  #lookForOldServers(now) {
    this.#nextLook = now + LOOK_MS
    const servers = Array.from(this.#node.getFromAll(`${PREFIX}/`).keys(), String)
    const newServers = new Set(Array.from(this.#node.getFromAll(PORTABLE_KEY).keys(), String))
    // A server that knows no other one may be cut off from old ones.
    if (servers.length < 2 || servers.some((id) => !newServers.has(id))) {
      this.#copiesEnd = Math.max(this.#copiesEnd, this.#nextLook)
    }
  }

  /** @type {(prefix: string, namespace: string, recipient: string, bytes: Buffer) => void} */
  #broadcast(prefix, namespace, recipient, bytes) {
    try {
      this.#node.broadcast(prefix + namespace, bytes)
    } catch (error) {
      if (Object(error).code !== 'ERR_PLASMID_LIMIT') throw error
      for (const part of split(bytes)) this.#node.broadcast(prefix + PARTS + recipient, part)
    }
  }

  /** @param {number} waits The number of times that this can wait for `PATIENCE_MS`. */
  async #waitReady(waits) {
    try {
      const hasJoined = await this.#node.waitReady({ timeout: PATIENCE_MS })
      if (hasJoined) this.#startEnd = performance.now() + PATIENCE_MS
    } catch {
      if (waits > 1 && this.#node.stats().loading) await this.#waitReady(waits - 1)
    }
  }

  /**
   * A server of an earlier release has no key, not even for the main namespace.
   * @param {string} member
   */
  #runsWithoutKeys(member) {
    return (
      this.#node.members().some(({ id, state }) => state === 'alive' && String(id) === member) &&
      this.#node.get(`${PREFIX}/`, { participant: member }) === undefined
    )
  }

  /**
   * The key goes first. After the goodbye, it would make the others count the server again.
   * @param {string} namespace
   * @param {Subscriber} subscriber
   */
  #withdraw(namespace, subscriber) {
    const subscribers = this.#namespaces.get(namespace)
    if (!subscribers?.delete(subscriber)) return
    if (subscribers.size === 0) this.#namespaces.delete(namespace)
    this.#announce(namespace)
    subscriber.sayGoodbye()
  }

  /** @param {string} namespace */
  #announce(namespace) {
    const uids = Array.from(this.#namespaces.get(namespace) ?? [], ({ uid }) => uid)
    try {
      if (uids.length > 0) this.#node.set(PREFIX + namespace, JSON.stringify(uids))
      else this.#node.delete(PREFIX + namespace)
    } catch (error) {
      // A client can choose the name of a namespace, and a long one must not end the server.
      warn(error)
    }
  }

  async #dispatch() {
    for await (const { kind, topic, value, sender } of this.#node.messages(ROOT)) {
      try {
        if (kind === 'gap') this.#onGap(String(sender))
        else this.#receive(String(topic), value, String(sender))
      } catch (error) {
        warn(inspect(error))
      }
    }
  }

  /**
   * @param {string} topic
   * @param {Buffer} value
   * @param {string} sender
   */
  #receive(topic, value, sender) {
    const name = topic.slice(PREFIX.length)
    const isPart = name === PARTS || this.#uids.has(name.replace(PARTS, ''))
    if (!isPart && !this.#namespaces.has(name)) return
    const bytes = isPart ? this.#joiner.add(sender, value) : value
    if (!bytes) return

    if (isPackedObject(bytes)) {
      this.#deliver(unpack(bytes), sender)
    } else if (!COPY_MARK.equals(bytes.subarray(-COPY_MARK.length))) {
      this.#copiesEnd = performance.now() + this.#heartbeatInterval + OLD_SERVER_MS
      this.#deliver(deserialize(bytes), sender)
    }
  }

  /**
   * @param {{ nsp: string }} message
   * @param {string} sender
   */
  #deliver(message, sender) {
    this.#namespaces.get(message.nsp)?.forEach((one) => one.onMessage(message, sender))
  }

  /** @param {string} sender */
  #onGap(sender) {
    warn(`messages of ${sender ? inspect(sender) : 'any member'} may be lost`)
    this.#joiner.forget(sender)
    this.#namespaces.forEach((all) => all.forEach((one) => one.onGap()))
  }
}

/** @param {unknown} problem */
function warn(problem) {
  process.emitWarning(`the adapter for Socket.IO: ${problem}`, 'PlasmidWarning')
}

exports.Bus = Bus
exports.warn = warn
