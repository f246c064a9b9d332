// Five real hosts, and the simulated network between them. Nothing here touches the page.

/** @typedef {import('../../js/types/index.js').Host} Host */
/** @typedef {typeof import('../../js/types/index.js').Host} HostClass */
/** @typedef {'depth' | 'breadth'} Ordering */
/** @typedef {{ ends: [string, string], isCut: boolean }} Link */
/** @typedef {{ from: string, to: string, link: Link, bytes: Uint8Array }} Message */

/**
 * A key, with the value that all hosts will have in the end.
 * @typedef {{ map: string, key: string, value: string | undefined }} Row
 */

/**
 * A message that has brought news. `updates` has their number for each map.
 * @typedef {{ from: string, to: string, size: number, updates: [string, number][] }} Delivery
 */

export const IDS = ['a', 'b', 'c', 'd', 'e']

/** The name of the shared map. An own map has the id of its host. */
export const SHARED = 'shared'
export const MAPS = [...IDS, SHARED]

const LINKS = ['ab', 'bc', 'cd', 'de', 'ae', 'ac', 'ad']

/** The number of writes of each host in a burst. They differ, so that the ordering matters. */
export const BURST = { a: 120, b: 60, c: 30, d: 15 }

const MAX_KEYS = 20
const MAX_VALUE_LENGTH = 200

export class Cluster {
  /** The maximum size of a message, in bytes. */
  budget = 512
  /** @type {Link[]} */
  links = LINKS.map(([one, other]) => ({ ends: [one, other], isCut: false }))
  /** The message in flight of each round, by its initiator. @type {Map<string, Message>} */
  messages = new Map()

  #Host
  /** @type {Record<string, Host>} */
  #hosts
  /** For each own map, its last version that all hosts had. @type {Record<string, number>} */
  #agreed = {}
  /**
   * The newest write of each shared key.
   * @type {Map<string, { version: bigint, value?: string }>}
   */
  #newest = new Map()
  #random = 1

  /**
   * @param {HostClass} Host
   * @param {Ordering} ordering
   */
  constructor(Host, ordering) {
    this.#Host = Host
    this.#hosts = Object.fromEntries(IDS.map((id) => [id, new Host(id, optionsOf(ordering))]))
  }

  close() {
    for (const id of IDS) this.#hosts[id].close()
  }

  /**
   * The value of a key at the host `id`.
   * @param {string} id
   * @param {{ map: string, key: string }} row
   */
  get(id, { map, key }) {
    const host = this.#hosts[id]
    const value = map === SHARED ? host.shared.get(key) : host.get(key, { participant: map })
    return value?.toString()
  }

  /**
   * Write a key at the host `id`. Without a value, delete it. Throws if the write is refused.
   * @param {string} id
   * @param {boolean} isShared
   * @param {string} key
   * @param {string} [value]
   */
  write(id, isShared, key, value) {
    const map = isShared ? SHARED : id
    this.#checkWrite(id, { map, key, value })
    const host = this.#hosts[id]
    host.tick()
    if (isShared) {
      const version = value === undefined ? host.shared.delete(key) : host.shared.set(key, value)
      if (version && version > (this.#newest.get(key)?.version ?? 0n)) {
        this.#newest.set(key, { version, value: this.get(id, { map, key }) })
      }
    } else if (value === undefined) host.delete(key)
    else host.set(key, value)
  }

  /**
   * @param {string} id
   * @param {Row} row
   */
  #checkWrite(id, { map, key, value }) {
    if (key === '') throw new Error('Type a key first.')
    if (value === undefined) {
      if (this.get(id, { map, key }) !== undefined) return
      throw new Error(`Host ${id} has no such ${map === SHARED ? 'shared' : 'own'} key.`)
    }
    if ([...value].length > MAX_VALUE_LENGTH) {
      throw new Error(`A value in the playground has at most ${MAX_VALUE_LENGTH} characters.`)
    }
    const rows = this.rows()
    if (rows.length >= MAX_KEYS && !rows.some((row) => row.map === map && row.key === key)) {
      throw new Error(`The playground shows at most ${MAX_KEYS} keys. Delete one first.`)
    }
  }

  /** Let four hosts write many times. They gossip at once, but `e` misses all of it. */
  burst() {
    for (const [id, writes] of Object.entries(BURST)) {
      const start = Number.parseInt(this.get(id, { map: id, key: 'count' }) ?? '') || 0
      for (let count = 1; count <= writes; count++) this.#hosts[id].set('count', `${start + count}`)
    }
    this.settle(this.links.filter(({ ends }) => !ends.includes('e')))
  }

  /**
   * The ordering is an option of the constructor. So each host restarts from a snapshot.
   * @param {Ordering} ordering
   */
  restart(ordering) {
    for (const id of IDS) {
      const old = this.#hosts[id]
      old.compact()
      this.#hosts[id] = this.#Host.restore(old.snapshot(), optionsOf(ordering))
      old.close()
    }
    this.#agreed = {}
    this.settle()
  }

  /** Run rounds on those of these links that are not cut, until no host learns anything new. */
  settle(links = this.links) {
    this.messages.clear()
    const state = () => IDS.map((id) => this.#state(id).join()).join()
    for (let before = ''; before !== state();) {
      before = state()
      for (const { ends } of links.filter(({ isCut }) => !isCut)) {
        const [one, other] = ends.map((id) => this.#hosts[id])
        const budget = 1 << 20
        let message = one.initiate(budget)
        while (message.length > 0) message = one.receive(other.receive(message, budget), budget)
      }
    }
    this.#noteAgreement()
  }

  /** Deliver the messages in flight. A host whose round is over starts the next one. */
  step() {
    /** @type {Delivery[]} */
    const deliveries = []
    for (const id of IDS) {
      const message = this.messages.get(id)
      const answer = message && !message.link.isCut ? this.#deliver(message, deliveries) : undefined
      this.messages.set(id, answer ?? this.#startRound(id))
    }
    this.#noteAgreement()
    return deliveries
  }

  /**
   * Returns the answer, if there is one.
   * @param {Message} message
   * @param {Delivery[]} deliveries
   * @returns {Message | undefined}
   */
  #deliver({ from, to, link, bytes }, deliveries) {
    const before = MAPS.map((map) => this.#held(to, map))
    const answer = this.#hosts[to].receive(bytes, this.budget)
    /** @type {[string, number][]} */
    const gains = MAPS.map((map, index) => [map, this.#held(to, map) - before[index]])
    const updates = gains.filter(([, count]) => count > 0)
    if (updates.length > 0) deliveries.push({ from, to, size: bytes.length, updates })
    return answer.length > 0 ? { from: to, to: from, link, bytes: answer } : undefined
  }

  /**
   * The host picks a random neighbour. It cannot know whether the link is cut.
   * @param {string} from
   * @returns {Message}
   */
  #startRound(from) {
    const links = this.links.filter(({ ends }) => ends.includes(from))
    // The sequence of random numbers is fixed, so the hosts pick the same peers in every test.
    this.#random = (this.#random * 48271) % 0x7fffffff
    const link = links[this.#random % links.length]
    const to = link.ends[link.ends[0] === from ? 1 : 0]
    return { from, to, link, bytes: this.#hosts[from].initiate(this.budget) }
  }

  /** The keys that exist, or that some host has not deleted yet. @returns {Row[]} */
  rows() {
    const shared = [...this.#newest].map(([key, { value }]) => ({ map: SHARED, key, value }))
    const own = IDS.flatMap((map) => {
      const keys = IDS.flatMap((id) => this.#hosts[id].entries(map).map(([key]) => key))
      return [...new Set(keys)]
        .sort()
        .map((key) => ({ map, key, value: this.get(map, { map, key }) }))
    })
    return [...shared, ...own].filter((row) => IDS.some((id) => this.get(id, row) !== undefined))
  }

  /**
   * The part of a map's recent writes that the host `id` has, from 0 to 1.
   * @param {string} id
   * @param {string} map
   */
  progress(id, map) {
    const all = map === SHARED ? this.#newest.size : this.#held(map, map)
    const agreed = this.#agreed[map] ?? 0
    const held = this.#held(id, map)
    return held >= all ? 1 : Math.max(0, held - agreed) / (all - agreed)
  }

  /**
   * The version of a host's copy of an own map, or the number of its shared keys that are current.
   * @param {string} id
   * @param {string} map
   */
  #held(id, map) {
    const host = this.#hosts[id]
    if (map === SHARED) {
      return [...this.#newest].filter(([key, { value }]) => host.shared.get(key) === value).length
    }
    return host.generationOf(map) === this.#hosts[map].generation ? host.maxVersion(map) : 0
  }

  /** @param {string} id */
  #state(id) {
    const host = this.#hosts[id]
    const own = IDS.map((map) => `${host.generationOf(map)}:${host.maxVersion(map)}`)
    return [...own, ...host.shared.updates().map(({ version }) => version)]
  }

  #noteAgreement() {
    for (const map of IDS) {
      if (IDS.every((id) => this.progress(id, map) === 1)) this.#agreed[map] = this.#held(map, map)
    }
  }
}

/**
 * Hosts keep and send every write, so that a burst needs several messages.
 * @param {Ordering} ordering
 */
function optionsOf(ordering) {
  return { ordering, history: true, autoCompact: false, seed: 1 }
}
