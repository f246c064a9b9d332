'use strict'
// A cluster adapter for Socket.IO. This module needs the package `socket.io`.

const { Adapter, ClusterAdapterWithHeartbeat, MessageType } = require('socket.io-adapter')
const { Bus, warn } = require('./socket.io-bus.js')

if (!ClusterAdapterWithHeartbeat || !MessageType) {
  throw new Error(
    'plasmid/socket.io needs socket.io-adapter 2.5.5 or later: run npm install socket.io@latest',
  )
}

/** @typedef {import('./options.js').NodeOptions<'buffer'>} NodeOptions */
/** @typedef {import('socket.io-adapter').ClusterAdapterOptions} HeartbeatOptions */
/** @typedef {import('socket.io-adapter').BroadcastOptions} BroadcastOptions */

/**
 * These methods act on the clients of this server at once. The inherited ones first await the
 * publication, and the program's next statement would overtake them.
 */
const local = Adapter.prototype

class PlasmidAdapter extends ClusterAdapterWithHeartbeat {
  #bus
  /** The ids of the servers that the base class knows. @type {Set<string>} */
  #servers = new Set()
  /** @type {import('./socket.io-bus.js').Subscriber} */
  #subscriber = {
    uid: this.uid,
    onMessage: (message) => this.#receive(message),
    onGap: () => this.#updateServers(),
    sayGoodbye: () => super.close(),
  }

  /**
   * @param {{ name: string }} namespace
   * @param {Bus} bus
   * @param {HeartbeatOptions} options
   */
  constructor(namespace, bus, options) {
    super(namespace, options)
    this.#bus = bus
    // With `connectionStateRecovery`, this private method would add an argument to each event.
    Object.assign(this, { addOffsetIfNecessary() {} })
    bus.subscribe(namespace.name, this.#subscriber)
    // Socket.IO 4.8.1 does not call this, and the heartbeats would not start.
    this.init()
  }

  /**
   * @param {unknown} packet
   * @param {BroadcastOptions} options
   */
  broadcast(packet, options) {
    this.#tellOthers(MessageType.BROADCAST, options, { packet })
    return Promise.resolve(local.broadcast.call(this, packet, options))
  }

  /**
   * @param {BroadcastOptions} options
   * @param {string[]} rooms
   */
  addSockets(options, rooms) {
    this.#tellOthers(MessageType.SOCKETS_JOIN, options, { rooms })
    return Promise.resolve(local.addSockets.call(this, options, rooms))
  }

  /**
   * @param {BroadcastOptions} options
   * @param {string[]} rooms
   */
  delSockets(options, rooms) {
    this.#tellOthers(MessageType.SOCKETS_LEAVE, options, { rooms })
    return Promise.resolve(local.delSockets.call(this, options, rooms))
  }

  /**
   * @param {BroadcastOptions} options
   * @param {boolean} close
   */
  disconnectSockets(options, close) {
    this.#tellOthers(MessageType.DISCONNECT_SOCKETS, options, { close })
    return Promise.resolve(local.disconnectSockets.call(this, options, close))
  }

  /** `fetchSockets` and an `emit` with an acknowledgement ask this whom to wait for. */
  async serverCount() {
    if (this.#bus.search) await this.#bus.search
    this.#updateServers()
    return super.serverCount()
  }

  /** @param {BroadcastOptions} options */
  fetchSockets(options) {
    if (options.flags?.local) return local.fetchSockets.call(this, options)
    return super.fetchSockets(options)
  }

  /** @param {unknown[]} packet */
  async serverSideEmit(packet) {
    if (typeof packet.at(-1) === 'function') {
      if (this.#bus.search) await this.#bus.search
      this.#updateServers()
    }
    return super.serverSideEmit(packet)
  }

  /**
   * @param {unknown} message
   * @param {string} [recipient]
   */
  async doPublish(message, recipient) {
    try {
      this.#bus.publish(this.nsp.name, message, recipient)
    } catch (error) {
      // Socket.IO would hide the error.
      warn(error)
      throw error
    }
    return ''
  }

  /**
   * Only the server that has asked knows the id of the request, so the others ignore the response.
   * @param {string} requester
   * @param {unknown} response
   */
  async doPublishResponse(requester, response) {
    await this.doPublish(response, requester)
  }

  close() {
    this.#bus.unsubscribe(this.nsp.name, this.#subscriber)
  }

  /**
   * @param {number} type
   * @param {BroadcastOptions} options
   * @param {object} data
   */
  #tellOthers(type, { rooms, except, flags }, data) {
    if (flags?.local) return
    const opts = { rooms: [...rooms], except: [...(except ?? [])], flags }
    this.publish(/** @type {any} */ ({ type, data: { ...data, opts } }))
  }

  /** @param {any} message */
  #receive(message) {
    if (message.type === MessageType.ADAPTER_CLOSE) this.#servers.delete(message.uid)
    else this.#servers.add(message.uid)
    this.onMessage(message)
  }

  /** Tell the base class who has come and gone. It would learn that only from heartbeats. */
  #updateServers() {
    const nsp = this.nsp.name
    const running = this.#bus.servers(nsp)
    for (const uid of running) {
      if (!this.#servers.has(uid)) this.#receive({ uid, nsp, type: MessageType.HEARTBEAT })
    }
    for (const uid of this.#servers) {
      if (!running.has(uid)) this.#receive({ uid, nsp, type: MessageType.ADAPTER_CLOSE })
    }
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
  /** @type {Bus | undefined} */
  let bus
  // Socket.IO calls this with `new`, so it cannot be an arrow function.
  return function (namespace) {
    if (!bus?.isOpen) {
      bus = new Bus(rest)
      if (namespace.server?.opts?.connectionStateRecovery) {
        warn('no session is recovered, so remove the option connectionStateRecovery')
      }
    }
    return new PlasmidAdapter(namespace, bus, { heartbeatInterval, heartbeatTimeout })
  }
}

exports.createAdapter = createAdapter
