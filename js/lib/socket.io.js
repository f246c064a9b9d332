'use strict'
// A cluster adapter for Socket.IO. This module needs the package `socket.io`.

const { inspect } = require('node:util')
const { deserialize, serialize } = require('node:v8')
const { ClusterAdapterWithHeartbeat, MessageType } = require('socket.io-adapter')
const { Node } = require('./node.js')

const PREFIX = 'socket.io/'

/** @typedef {import('./options.js').NodeOptions<'buffer'>} NodeOptions */
/** @typedef {import('socket.io-adapter').ClusterAdapterOptions} HeartbeatOptions */

/**
 * The message is `undefined` if the sender has failed.
 * @typedef {(message: any, sender: string) => void} Listener
 */

/** One node for all namespaces of a server. It runs while one of them is open. */
class Bus {
  /** @type {Map<string, Set<Listener>>} */
  #listeners = new Map()
  /** @type {Node<'buffer'> | undefined} */
  #node
  #options

  /** @param {Partial<NodeOptions>} options */
  constructor(options) {
    this.#options = options
  }

  /**
   * Returns the function that ends the subscription.
   * @param {string} topic
   * @param {Listener} listener
   */
  subscribe(topic, listener) {
    if (!this.#node) {
      this.#node = Node.fromEnv({ cluster: 'socket.io', ...this.#options, encoding: 'buffer' })
      this.#dispatch(this.#node)
    }
    const listeners = this.#listeners.get(topic) ?? new Set()
    this.#listeners.set(topic, listeners.add(listener))
    return () => {
      if (listeners.delete(listener) && listeners.size === 0) this.#listeners.delete(topic)
      if (this.#listeners.size > 0) return
      this.#node?.close().catch(warn)
      this.#node = undefined
    }
  }

  /**
   * @param {string} topic
   * @param {unknown} message
   */
  publish(topic, message) {
    this.#node?.broadcast(PREFIX + topic, serialize(plain(message)))
  }

  /** @param {Node<'buffer'>} node */
  async #dispatch(node) {
    for await (const { kind, topic, value, sender } of node.messages(PREFIX)) {
      try {
        if (kind === 'gap') this.#onGap(node, sender)
        else this.#deliver(deserialize(value), String(topic).slice(PREFIX.length), String(sender))
      } catch (error) {
        warn(inspect(error))
      }
    }
  }

  /**
   * @param {unknown} message
   * @param {string} topic
   * @param {string} sender
   */
  #deliver(message, topic, sender) {
    this.#listeners.get(topic)?.forEach((listener) => listener(message, sender))
  }

  /**
   * @param {Node<'buffer'>} node
   * @param {Buffer} sender
   */
  #onGap(node, sender) {
    warn(`messages of ${inspect(String(sender))} may be lost`)
    if (node.members().some(({ id, state }) => state === 'alive' && sender.equals(id))) return
    for (const topic of this.#listeners.keys()) this.#deliver(undefined, topic, String(sender))
  }
}

/**
 * Apply the rules of JSON, as Socket.IO does for its own clients. Binary data stay as they are.
 * @param {any} given
 * @returns {unknown}
 */
function plain(given) {
  if (ArrayBuffer.isView(given) || given instanceof ArrayBuffer) return given
  const value = typeof given?.toJSON === 'function' ? given.toJSON() : given
  if (typeof value === 'function' || typeof value === 'symbol') return undefined
  if (value === null || typeof value !== 'object') return value
  if (Array.isArray(value)) return Array.from(value, plain)
  return Object.fromEntries(Object.entries(value).map(([key, one]) => [key, plain(one)]))
}

/** @param {unknown} problem */
function warn(problem) {
  process.emitWarning(`the adapter for Socket.IO: ${problem}`, 'PlasmidWarning')
}

class PlasmidAdapter extends ClusterAdapterWithHeartbeat {
  #bus
  #unsubscribe
  /** The sender of each other server, by the server's id. @type {Map<string, string>} */
  #senders = new Map()

  /**
   * @param {{ name: string }} namespace
   * @param {Bus} bus
   * @param {HeartbeatOptions} options
   */
  constructor(namespace, bus, options) {
    super(namespace, options)
    this.#bus = bus
    this.#unsubscribe = bus.subscribe(namespace.name, (...both) => this.#receive(...both))
    // Socket.IO 4.8.1 does not call this, and its servers would not find each other.
    this.init()
  }

  /**
   * @param {any} message
   * @param {string} sender
   */
  #receive(message, sender) {
    if (message?.type === MessageType.ADAPTER_CLOSE) this.#senders.delete(message.uid)
    else if (message) this.#senders.set(message.uid, sender)
    if (message) return this.onMessage(message)
    // Requests such as `fetchSockets` would wait for the failed server until its heartbeat is late.
    for (const [uid, member] of this.#senders) {
      if (member !== sender) continue
      this.#receive({ uid, nsp: this.nsp.name, type: MessageType.ADAPTER_CLOSE }, sender)
    }
  }

  /** @param {unknown} message */
  async doPublish(message) {
    try {
      this.#bus.publish(this.nsp.name, message)
    } catch (error) {
      // Socket.IO would hide the error.
      warn(error)
      throw error
    }
    return ''
  }

  /**
   * Only the server that has asked knows the id of the request, so the others ignore the response.
   * @param {string} _requester
   * @param {unknown} response
   */
  async doPublishResponse(_requester, response) {
    await this.doPublish(response)
  }

  close() {
    super.close()
    this.#unsubscribe()
  }
}

/**
 * Create the adapter for `io.adapter(...)`. It starts a node, which closes with the server.
 * @param {Partial<Omit<NodeOptions, 'encoding'>> & HeartbeatOptions} [options] The options of
 *   `Node.fromEnv`, and the two about Socket.IO's heartbeats.
 * @returns {(namespace: any) => ClusterAdapterWithHeartbeat}
 */
function createAdapter(options = {}) {
  const { heartbeatInterval = 5000, heartbeatTimeout = 10_000, ...rest } = options
  const bus = new Bus(rest)
  // Socket.IO calls this with `new`, so it cannot be an arrow function.
  return function (namespace) {
    return new PlasmidAdapter(namespace, bus, { heartbeatInterval, heartbeatTimeout })
  }
}

exports.createAdapter = createAdapter
