'use strict'

const { checkOptions, checkStrings, typeName } = require('./arguments.js')
const { checkEncoding } = require('./encoding.js')
const { Handle } = require('./handle.js')
const { Host } = require('./host.js')
const { native } = require('./native.js')
const { camelCase } = require('./option-table.js')
const { nodeSettings, variables } = require('./options.js')
const { Publisher } = require('./publish.js')
const { waitUntil } = require('./wait.js')

/** @import { Encoding, Word } from './encoding.js' */
/** @import { NodeOptions } from './options.js' */

/**
 * A cluster member, as returned by `Node.members`.
 * @template {Encoding} [E='utf8']
 * @typedef {object} Member
 * @property {import('./encoding.js').Name<E>} id
 * @property {'alive' | 'suspect' | 'failed' | 'stopped'} state
 * @property {string} [address]
 * @property {string} [machine] The same for all members on one machine.
 * @property {string} [zone] The option `zone` of the member.
 */

/**
 * Maps the addon handle of each open node to a function that closes the node synchronously.
 * @type {Map<unknown, () => void>}
 */
const openNodes = new Map()

/** The first argument of the constructor for a node that reads the environment. */
class FromEnvironment {
  /** @param {unknown} cluster The default name of the cluster. */
  constructor(cluster) {
    this.cluster = cluster
  }
}

/**
 * Start a node in the addon.
 * @param {unknown} cluster
 * @param {NodeOptions<Encoding>} options
 */
function startNode(cluster, options) {
  if (!(cluster instanceof FromEnvironment))
    return native.startNode(nodeSettings(cluster, options), [])
  return native.startNode(nodeSettings(cluster.cluster, options), variables())
}

/** Close all nodes synchronously. This runs when the process exits. */
function closeAll() {
  for (const end of openNodes.values()) end()
}

/**
 * A member of a cluster: a host that finds the other members, and shares its state with them.
 *
 *     const node = new Node('shop')
 *     node.set('load', 17)                       // only this node writes this key
 *     node.shared.set('flags/sale', 'on')        // every node may write this one
 *     for await (const change of node.changes()) // the writes of all nodes
 *       console.log(change)
 *
 * Processes with the same cluster name find each other on one machine. For several machines, list
 * at least one in `seeds`, and give all nodes the same secret.
 *
 * The node gossips in its own thread, even while JavaScript is busy. It does not keep the process
 * running, but a loop over its changes or a `change` listener does. When the process exits, the
 * node closes. If a signal kills the process, peers see the node as failed.
 *
 * The node reports problems as process warnings (`process.on('warning')`).
 * @template {Encoding} [E='utf8']
 * @extends {Host<E>}
 */
class Node extends Host {
  /** @type {any} */
  #node
  #handle
  #lastEvent = 0

  /**
   * @param {Word} cluster The name of the cluster.
   * @param {NodeOptions<E>} [options]
   */
  constructor(cluster, options = {}) {
    const encoding = checkEncoding(checkOptions(options).encoding)
    const node = startNode(cluster, options)
    const handle = new Handle(native.nodeHost(node, encoding !== 'buffer'), encoding)
    try {
      handle.news.openPipe(handle.host)
    } catch (error) {
      native.nodeEnd(node, handle.host)
      throw error
    }
    super(/** @type {any} */ (handle))
    this.#handle = handle
    this.#node = node
    if (openNodes.size === 0) process.on('exit', closeAll)
    openNodes.set(node, () => {
      native.nodeEnd(node, handle.host)
      // `emitWarning` would wait for the next tick, which never comes at exit.
      this.#warn((text, name) => process.emit('warning', Object.assign(new Error(text), { name })))
    })
    this.promises.close = () => this.close()
    this.#warn()
    handle.news.onSignal = () => this.#warn()
  }

  /**
   * Start a node with the options of the environment variables: `PLASMID_CLUSTER`, `PLASMID_SEEDS`,
   * `PLASMID_SECRETS` and so on. They override the arguments. An empty variable counts as unset. An
   * invalid one causes a `RangeError` that names it.
   * @template {Encoding} [E='utf8']
   * @param {Word | (NodeOptions<E> & { cluster?: Word })} [cluster] The default name of the
   *   cluster. Without a name, the defaults can come first.
   * @param {NodeOptions<E>} [defaults]
   * @returns {Node<E>}
   */
  static fromEnv(cluster, defaults) {
    const hasOnlyDefaults = typeName(cluster) === 'object' && defaults === undefined
    /** @type {any} */
    const options = checkOptions(hasOnlyDefaults ? Object(cluster) : (defaults ?? {}))
    const name = hasOnlyDefaults || cluster === undefined ? (options.cluster ?? '') : cluster
    return new Node(/** @type {any} */ (new FromEnvironment(name)), options)
  }

  /**
   * Emit the node's new events as process warnings.
   * @param {(text: string, name: string) => void} [emit]
   */
  #warn(emit = (text, name) => process.emitWarning(text, name)) {
    for (const { number, text } of native.nodeEvents(this.#node, this.#lastEvent)) {
      this.#lastEvent = number
      emit(text, 'PlasmidWarning')
    }
  }

  /**
   * The address that peers connect to, such as `'10.0.0.7:7527'`.
   * @returns {string | undefined}
   */
  get address() {
    return native.nodeAddress(this.#node) ?? undefined
  }

  /**
   * All members that have not left, this node included.
   * @returns {Member<E>[]}
   */
  members() {
    return native.nodeMembers(this.#node, this.#handle.host)
  }

  /**
   * Add seeds to a running node. The addresses have the same format as in the option `seeds`.
   * @param {string[]} addresses
   */
  join(...addresses) {
    native.nodeJoin(this.#node, checkStrings('addresses', addresses))
  }

  /**
   * Wait until this node has the state of its cluster. Before that, reads can miss keys that exist
   * in the cluster. The result is `false` as soon as it is clear that nobody has any state, as for
   * the first node. The error of a timeout names what is missing, such as a silent seed.
   * @param {object} [options]
   * @param {number} [options.timeout] In milliseconds. Default: no timeout.
   * @param {AbortSignal} [options.signal] Ends the wait with an `AbortError`.
   * @returns {Promise<boolean>}
   */
  async waitReady(options = {}) {
    /** @type {boolean | null} */
    let hasState = null
    const check = (/** @type {boolean} */ isLast) => {
      hasState = native.nodeReadiness(this.#node, isLast)
      return hasState !== null
    }
    await waitUntil(this.#handle.news, check, checkOptions(options, ['timeout', 'signal']))
    return hasState === true
  }

  /**
   * Wait until this node has received the full state of one peer. Most programs need `waitReady`
   * instead.
   * @param {object} [options]
   * @param {number} [options.timeout] In milliseconds. Default: no timeout.
   * @param {AbortSignal} [options.signal] Ends the wait with an `AbortError`.
   * @returns {Promise<void>}
   */
  async waitJoined(options = {}) {
    const check = (/** @type {boolean} */ isLast) => native.nodeHasJoined(this.#node, isLast)
    await waitUntil(this.#handle.news, check, checkOptions(options, ['timeout', 'signal']))
  }

  /**
   * Show the keys with a prefix to followers, like `Host.publish`. The node serves them only once
   * it is ready, as for `waitReady`. So they do not see their keys vanish when a server restarts.
   * @param {import('./publish.js').PublishOptions} options
   * @returns {Publisher}
   */
  publish(options) {
    const isReady = (/** @type {boolean} */ isLast) =>
      native.nodeReadiness(this.#node, isLast) !== null
    return new Publisher(this.#handle, options, isReady)
  }

  /**
   * Close the node. It first sends its state to three peers, or to all if there are fewer.
   * docs/lifecycle.md says how long that can take. A node without a `path` also leaves the cluster.
   *
   * Rejects with `ERR_PLASMID_UNCONFIRMED` if its shared writes or messages may be lost, unless the
   * cluster ends with it. The node is closed even then.
   * @returns {Promise<void>}
   */
  async close() {
    try {
      await native.nodeClose(this.#node, this.#handle.host)
    } finally {
      openNodes.delete(this.#node)
      if (openNodes.size === 0) process.off('exit', closeAll)
      this.#handle.news.closePipe()
      this.#warn()
    }
  }

  /**
   * The numbers for monitoring: members by state, keys, memory, traffic, refusals and errors. Later
   * versions can add names.
   * @returns {import('./generated.js').Stats}
   */
  counters() {
    /** @type {[string, number][]} */
    const counters = native.nodeCounters(this.#node)
    const named = counters.map(([name, value]) => [camelCase(name), value])
    return Object.fromEntries(named)
  }

  /** Another name for `counters`. */
  stats() {
    return this.counters()
  }

  /**
   * The `counters` in the text format of Prometheus. Serve it with the content type
   * `text/plain; version=0.0.4`.
   * @returns {string}
   */
  metrics() {
    return native.nodeMetrics(this.#node)
  }

  /**
   * A diagnostic report: addresses, statistics, members, current problems and recent events.
   * @returns {Record<string, any>}
   */
  report() {
    return JSON.parse(native.nodeReport(this.#node))
  }
}

exports.Node = Node
