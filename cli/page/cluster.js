// The page's copy of the cluster, which follows the agent's changes.

import { Table } from './table.js'

/**
 * @typedef {object} Change
 * @property {string} kind
 * @property {boolean} shared
 * @property {string} participant
 * @property {string} [key]
 * @property {string} value The start of the value.
 * @property {number} [time_ms] The time at which a shared key was written.
 * @property {number} [ttl_ms] The time that is left of its TTL.
 */

/**
 * @typedef {object} Key
 * @property {string} name
 * @property {string} value The start of the value.
 * @property {string} participant The owner, or the last writer of a shared key.
 * @property {boolean} shared
 * @property {number} changedAt The time of the last change that the page saw happen, or 0.
 * @property {number} writtenAt The time of the last write. For an own key, this is `changedAt`.
 * @property {number} [expiresAt] The end of the TTL, on the browser's clock.
 */

/** @typedef {{ name: string, state: string, keys: Table<Key> }} Member */

/** @type {Record<string, string>} */
const STATES = { suspect: 'suspect', fail: 'failed', stop: 'stopped', recover: 'alive' }

const MAX_RECENT = 500

export class Cluster {
  /** @type {Table<Key>} */
  shared = new Table()
  /** @type {Table<Member>} */
  members = new Table()
  /** The newest changes, oldest first. @type {(Change & { at: number })[]} */
  recent = []
  /** The number of changes that the page saw happen. */
  changeCount = 0

  /**
   * @param {Change[]} changes
   * @param {boolean} isLive Whether the changes happen now. Otherwise the page is catching up.
   */
  apply(changes, isLive) {
    const at = isLive ? Date.now() : 0
    for (const change of changes) this.#apply(change, at)
    if (!isLive) return
    this.changeCount += changes.length
    const newest = changes.slice(-MAX_RECENT).map((change) => ({ ...change, at }))
    this.recent = this.recent.concat(newest).slice(-MAX_RECENT)
  }

  /**
   * @param {Change} change
   * @param {number} changedAt
   */
  #apply({ kind, shared, participant, key: name = '', value, time_ms, ttl_ms }, changedAt) {
    const member = shared ? undefined : this.members.get(participant)
    const keys = shared ? this.shared : member?.keys
    switch (kind) {
      case 'set': {
        const writtenAt = time_ms ?? changedAt
        const expiresAt = ttl_ms === undefined ? undefined : Date.now() + ttl_ms
        return keys?.set({ name, value, participant, shared, changedAt, writtenAt, expiresAt })
      }
      case 'delete':
        return keys?.delete(name)
      case 'join':
      case 'replace':
        return this.members.set({ name: participant, state: 'alive', keys: new Table() })
      case 'leave':
      case 'evict':
        return this.members.delete(participant)
      case 'reset':
        this.shared = new Table()
        this.members = new Table()
        return
      default:
        if (member && kind in STATES) member.state = STATES[kind]
    }
  }
}

/** Joins and filters lists of keys, and repeats that only when a key was added or deleted. */
export class Selection {
  /** @type {(readonly Key[])[]} */
  #lists = []
  #filter = ''
  /** @type {readonly Key[]} */
  #keys = []

  /**
   * The keys of all tables whose names contain `filter`, in any case.
   * @param {Table<Key>[]} tables
   * @param {string} filter
   */
  of(tables, filter) {
    const lists = tables.map((table) => table.sorted())
    const isSame =
      lists.length === this.#lists.length &&
      lists.every((list, index) => list === this.#lists[index])
    if (!isSame || filter !== this.#filter) {
      const pattern = new RegExp(filter.replace(/[$()*+.?[\\\]^{|}]/g, '\\$&'), 'i')
      const all = /** @type {Key[]} */ ([]).concat(...lists)
      this.#keys = filter ? all.filter((key) => pattern.test(key.name)) : all
      this.#lists = lists
      this.#filter = filter
    }
    return this.#keys
  }
}
