'use strict'
// The node behind the adapter for Socket.IO. It carries messages, and knows which servers run.
//
// A namespace has the topic `socket.io/NAME`. The own key of the same name has the ids of a
// member's servers in that namespace. So a new namespace knows its peers without asking them.
//
// A server of 0.1.5 can send a message in two forms: as MessagePack on the topic `socket.io+NAME`,
// and in another format on the usual topic. So this file reads both topics, and only MessagePack.

const { inspect } = require('node:util')
const { Node } = require('./node.js')
const { Joiner, plain, split } = require('./socket.io-codec.js')
const { isPackedObject, pack, unpack } = require('./socket.io-msgpack.js')

const ROOT = 'socket.io'
const PREFIX = `${ROOT}/`

/** A server of 0.1.5 keeps sending both forms while a peer lacks this own key. */
const PORTABLE_KEY = `${PREFIX}2`

/** The topic of parts, before the id of their recipient. No namespace can have this name. */
const PARTS = 'parts/'

/** How long after the start a request can wait for the cluster, in milliseconds. */
const PATIENCE_MS = 2000

/** While the node is loading a state, a request waits up to this many times as long. */
const MAX_WAITS = 10

/**
 * One server in one namespace.
 * @typedef {object} Subscriber
 * @property {string} uid
 * @property {(message: any) => void} onMessage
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
  /** This leaves the node open, because the program's own listeners can still emit. */
  #onExit = () =>
    this.#namespaces.forEach((all, name) => all.forEach((one) => this.#withdraw(name, one)))

  /**
   * The search of a new node for its cluster, while that lasts.
   * @type {Promise<void> | undefined}
   */
  search

  /** @param {Partial<import('./options.js').NodeOptions<'buffer'>>} options */
  constructor(options) {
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
   * Return the ids of the servers that run a namespace now.
   * @param {string} namespace
   * @returns {Set<string>}
   */
  servers(namespace) {
    if (!this.isOpen) return new Set()
    const lists = Array.from(this.#node.getFromAlive(PREFIX + namespace).values())
    return new Set(lists.flatMap((uids) => JSON.parse(String(uids))))
  }

  /**
   * @param {string} namespace
   * @param {unknown} message
   * @param {string} [recipient] The id of the only server that needs the message.
   */
  publish(namespace, message, recipient = '') {
    if (!this.isOpen) return
    const bytes = pack(plain(message))
    try {
      this.#node.broadcast(PREFIX + namespace, bytes)
    } catch (error) {
      if (Object(error).code !== 'ERR_PLASMID_LIMIT') throw error
      for (const part of split(bytes)) this.#node.broadcast(PREFIX + PARTS + recipient, part)
    }
  }

  /** @param {number} waits The number of times that this can wait for `PATIENCE_MS`. */
  async #waitReady(waits) {
    try {
      await this.#node.waitReady({ timeout: PATIENCE_MS })
    } catch {
      if (waits > 1 && this.#node.stats().loading) await this.#waitReady(waits - 1)
    }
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
    if (!bytes || !isPackedObject(bytes)) return
    const message = unpack(bytes)
    this.#namespaces.get(message.nsp)?.forEach((one) => one.onMessage(message))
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
