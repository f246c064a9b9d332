// Connects the controls with the cluster, and moves it forward in time.

import { BURST, Cluster, IDS, MAPS, SHARED } from './cluster.js'
import { element, find, setText } from './dom.js'
import { clearLog, logAction, logDelivery } from './log.js'
import { Network } from './network.js'
import { Table } from './table.js'

/** The time that a message needs at normal speed, in milliseconds. */
const STEP_MS = 900

/** The part of their way at which messages stand while they do not move. */
const RESTING = 0.36

const REDUCED_MOTION = matchMedia('(prefers-reduced-motion: reduce)')

const [key, value] = ['key', 'value'].map((id) => find(id, HTMLInputElement))
const [speed, budget] = ['speed', 'budget'].map((id) => find(id, HTMLSelectElement))

/**
 * Return a group of radio buttons.
 * @param {string} name
 */
function choice(name) {
  const groups = [...document.forms].map(({ elements }) => elements.namedItem(name))
  return /** @type {RadioNodeList} */ (groups.find(Boolean))
}

const ordering = () => /** @type {import('./cluster.js').Ordering} */ (choice('ordering').value)

export class Playground {
  #Host
  /** @type {{ cluster: Cluster, network: Network, table: Table }} */
  #parts
  #isPaused = false
  /** How far the messages have travelled, from 0 to 1. */
  #travelled = 0
  #lastFrame = 0

  /** @param {import('./cluster.js').HostClass} Host */
  constructor(Host) {
    this.#Host = Host
    this.#parts = this.#createParts()
    this.#on('pause', 'click', () => this.#pause(!this.#isPaused))
    this.#on('step', 'click', () => {
      this.#pause(true)
      this.#step()
      this.#travelled = RESTING
    })
    this.#on('reset', 'click', () => {
      this.#parts.cluster.close()
      this.#parts = this.#createParts()
    })
    this.#on('budget', 'change', () => (this.#parts.cluster.budget = Number(budget.value)))
    this.#on('ordering', 'change', () => {
      this.#parts.cluster.restart(ordering())
      logAction(`The hosts restarted with the ordering ${ordering()}.`)
    })
    this.#on('burst', 'click', () => {
      this.#parts.cluster.burst()
      const writes = Object.entries(BURST).map(([id, count]) => `${id}\u00a0×${count}`)
      logAction(`Burst with ${ordering()}: e missed ${writes.join(', ')}.`)
    })
    this.#on('write', 'change', () => setText(element('error'), ''))
    this.#on('write', 'submit', () => this.#write(value.value))
    this.#on('delete', 'click', () => this.#write(undefined))
    this.#draw()
    requestAnimationFrame((now) => this.#frame(now))
  }

  /**
   * Handle an event of a control, and show the result.
   * @param {string} id
   * @param {string} type
   * @param {() => unknown} handle
   */
  #on(id, type, handle) {
    element(id).addEventListener(type, (event) => {
      event.preventDefault()
      handle()
      this.#draw()
    })
  }

  #createParts() {
    const cluster = new Cluster(this.#Host, ordering())
    cluster.budget = Number(budget.value)
    cluster.write('b', false, 'role', 'web')
    cluster.write('d', false, 'role', 'db')
    cluster.settle()
    cluster.write('c', true, 'sale', 'on')
    cluster.step()
    clearLog()
    logAction('Host c set the shared key sale.')
    const select = (/** @type {string} */ id) => {
      choice('host').value = id
      this.#draw()
    }
    const network = new Network(cluster, select, () => this.#draw())
    return { cluster, network, table: new Table(cluster, (row) => this.#edit(row)) }
  }

  /** @param {{ map: string, key: string }} row */
  #edit(row) {
    choice('map').value = row.map === SHARED ? SHARED : 'own'
    if (row.map !== SHARED) choice('host').value = row.map
    key.value = row.key
    value.value = this.#parts.cluster.get(choice('host').value, row) ?? ''
    value.focus()
    this.#draw()
  }

  /** @param {string | undefined} text The value, or nothing to delete the key. */
  #write(text) {
    const [id, map] = [choice('host').value, choice('map').value]
    try {
      this.#parts.cluster.write(id, map === SHARED, key.value, text)
      logAction(`Host ${id} ${text === undefined ? 'deleted' : 'set'} the ${map} key ${key.value}.`)
      setText(element('error'), '')
    } catch (error) {
      setText(element('error'), /** @type {Error} */ (error).message)
    }
  }

  /** @param {boolean} isPaused */
  #pause(isPaused) {
    this.#isPaused = isPaused
    setText(element('pause'), isPaused ? 'Play' : 'Pause')
  }

  #step() {
    this.#parts.cluster.step().forEach(logDelivery)
  }

  /** @param {number} now */
  #frame(now) {
    // A hidden page gets no frames. It continues where it was.
    const elapsed = Math.min(now - this.#lastFrame, 100)
    this.#lastFrame = now
    requestAnimationFrame((next) => this.#frame(next))
    if (this.#isPaused) return
    this.#travelled += (elapsed * Number(speed.value)) / STEP_MS
    if (this.#travelled < 1) return this.#drawMessages()
    this.#travelled = 0
    this.#step()
    this.#draw()
  }

  #drawMessages() {
    this.#parts.network.drawMessages(REDUCED_MOTION.matches ? RESTING : this.#travelled)
  }

  #draw() {
    const { cluster, network, table } = this.#parts
    network.draw(choice('host').value)
    this.#drawMessages()
    table.draw()
    const behind = IDS.filter((id) => MAPS.some((map) => cluster.progress(id, map) < 1))
    const status = element('status')
    setText(status, behind.length > 0 ? `Behind: ${behind.join(', ')}` : 'All hosts agree')
    status.classList.toggle('behind', behind.length > 0)
  }
}
