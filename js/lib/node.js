'use strict'

const { checkOptions, checkSecrets, strings, typed } = require('./arguments.js')
const { checkEncoding, optional, word } = require('./encoding.js')
const { Handle } = require('./handle.js')
const { Host } = require('./host.js')
const { native } = require('./native.js')
const { refuseOptions } = require('./options.js')
const { waitUntil } = require('./wait.js')

/** @typedef {import('./encoding.js').Word} Word */

/**
 * @typedef {object} OwnOptions
 * @property {Word} [id] The id of this node, unique in the cluster. Default: the one in the file at
 *   `path`, or the name of the machine and the port, as in `'web-1:7527'`.
 * @property {string[]} [seeds] Where to look for the cluster, besides this machine: addresses
 *   (`'10.0.0.7:7527'`), names of which all addresses count (`'plasmid.default.svc'`), or files
 *   that list them (`'file:/etc/plasmid/seeds'`). The default port is 7527.
 * @property {string} [listen] The address on which the node listens, such as `'0.0.0.0'`. Default:
 *   all addresses of the machine if there are secrets, and otherwise only this machine can connect.
 *   `''`: the node only calls others.
 * @property {string} [advertise] The address at which others can call the node, if it cannot know
 *   that itself.
 * @property {string} [path] A file that keeps the state of the node, so that it continues after a
 *   restart.
 * @property {boolean} [history] Whether to keep replaced values too. Default: `false`.
 * @property {boolean} [relaxed] As for `DurableState`.
 */

/** @typedef {import('./encoding.js').Encoding} Encoding */
/**
 * @template {Encoding} [E='utf8']
 * @typedef {import('./options.js').CommonOptions<E> & OwnOptions} NodeOptions
 */

/**
 * A host of the cluster.
 * @template {Encoding} [E='utf8']
 * @typedef {object} Member
 * @property {import('./encoding.js').Name<E>} id
 * @property {'alive' | 'suspect' | 'failed' | 'stopped'} state
 * @property {string} [address]
 */

/** How often a node is asked for new warnings, in milliseconds. */
const WARN_EVERY = 1000

/**
 * The addon's handles of the open nodes, each with that of its host.
 * @type {Map<unknown, unknown>}
 */
const open = new Map()

/** Close all nodes, because the process ends. */
function closeAll() {
  for (const [node, host] of open) native.nodeEnd(node, host)
}

/**
 * A member of a cluster: a host that finds the other members, and shares its state with them.
 *
 *     const node = new Node('shop')
 *     node.set('load', 17)                       // only this node writes this key
 *     node.shared.set('flags/sale', 'on')        // every node may write this one
 *     for await (const change of node.changes()) // what this node and all others write
 *       console.log(change)
 *
 * Processes with the same cluster name find each other on one machine. For several machines, name
 * one of them in `seeds`, and give all nodes the same secret.
 *
 * The node gossips in a thread of its own, even while JavaScript is busy. It does not keep the
 * process running, but a loop over its changes and a listener for `change` do. When the process
 * exits, the node closes. If a signal kills the process, the others see the node as failed.
 *
 * Problems are warnings of the process (`process.on('warning')`).
 * @template {Encoding} [E='utf8']
 * @extends {Host<E>}
 */
class Node extends Host {
  /** @type {any} */
  #node
  #handle
  #watch
  #lastEvent = 0

  /**
   * @param {Word} cluster The name of the cluster.
   * @param {NodeOptions<E>} [options]
   */
  constructor(cluster, options = {}) {
    const encoding = checkEncoding(checkOptions(options).encoding)
    refuseOptions('a node', options, { state: 'pass path, if it needs a file' })
    const { id, seeds = [], listen, advertise, path, secrets = [] } = options
    for (const [name, value] of Object.entries({ listen, advertise, path })) {
      if (value !== undefined) typed(name, value, 'string')
    }
    const network = { seeds: strings('seeds', seeds), listen, advertise, path }
    const node = native.startNode(
      word(cluster, 'the name of the cluster'),
      optional(id),
      checkSecrets(secrets),
      network,
      options,
    )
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
    if (open.size === 0) process.on('exit', closeAll)
    open.set(node, handle.host)
    this.promises.close = () => this.close()
    this.#watch = setInterval(() => this.#warn(), WARN_EVERY).unref()
  }

  /** Show the new events of the node as warnings. */
  #warn() {
    for (const { number, text } of native.nodeEvents(this.#node, this.#lastEvent)) {
      this.#lastEvent = number
      process.emitWarning(text, 'PlasmidWarning')
    }
  }

  /**
   * The address at which others can call this node, as in `'10.0.0.7:7527'`.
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
   * Look for the cluster at these addresses too. They are as in the option `seeds`.
   * @param {string[]} addresses
   */
  join(...addresses) {
    native.nodeJoin(this.#node, strings('addresses', addresses))
  }

  /**
   * Wait until this node has everything that another one had. A new node has no keys of others yet.
   * @param {object} [options]
   * @param {number} [options.timeout] Milliseconds. Default: wait for ever.
   * @param {AbortSignal} [options.signal] Ends the wait with an `AbortError`.
   * @returns {Promise<void>}
   */
  async waitJoined(options = {}) {
    await waitUntil((isLast) => native.nodeHasJoined(this.#node, isLast), checkOptions(options))
  }

  /**
   * Close the node. First it hands over everything that it holds to three other nodes, or to all
   * if there are fewer. This takes at most two seconds. A node without a `path` leaves the cluster.
   * @returns {Promise<void>}
   */
  async close() {
    try {
      await native.nodeClose(this.#node, this.#handle.host)
    } finally {
      open.delete(this.#node)
      if (open.size === 0) process.off('exit', closeAll)
      this.#handle.news.closePipe()
      this.#warn()
      clearInterval(this.#watch)
    }
  }

  /**
   * Numbers for monitoring: the open connections (`peers`), and since the start the complete
   * `rounds` and the bytes.
   * @returns {{ peers: number, rounds: number, bytesIn: number, bytesOut: number }}
   */
  stats() {
    return native.nodeStats(this.#node)
  }

  /**
   * Everything that helps to find a problem: addresses, numbers, members, problems, and the last
   * events.
   * @returns {Record<string, any>}
   */
  report() {
    return JSON.parse(native.nodeReport(this.#node))
  }
}

exports.Node = Node
