// Draws the hosts, the links, and the messages in flight.

import { IDS, MAPS } from './cluster.js'
import { chip, create, element } from './dom.js'

/** @typedef {import('./cluster.js').Cluster} Cluster */
/** @typedef {{ x: number, y: number }} Point */

/** The centre of each host, in hundredths of the picture's width. @type {Record<string, Point>} */
const PLACES = {
  a: { x: 50, y: 10 },
  b: { x: 88, y: 33 },
  c: { x: 74, y: 68 },
  d: { x: 26, y: 68 },
  e: { x: 12, y: 33 },
}

export class Network {
  #cluster
  #hosts
  #links
  #messages

  /**
   * @param {Cluster} cluster
   * @param {(id: string) => void} onSelect
   * @param {() => void} onCut
   */
  constructor(cluster, onSelect, onCut) {
    this.#cluster = cluster
    this.#hosts = IDS.map((id) => {
      const bars = MAPS.map((map) => create('span', `bar map-${map}`))
      const button = create('button', 'host', chip(id), create('span', 'bars', ...bars))
      button.ariaLabel = button.title = `Write at host ${id}`
      button.onclick = () => onSelect(id)
      place(button, id, id, 0)
      return { id, button, bars }
    })
    this.#links = cluster.links.map((link) => {
      const [line, button] = [create('div', 'line'), create('button', 'cutter')]
      const [from, to] = link.ends
      line.style.width = `${place(line, from, to, 0.5)}cqw`
      place(button, from, to, 0.5)
      button.onclick = () => {
        link.isCut = !link.isCut
        onCut()
      }
      return { link, line, button }
    })
    this.#messages = IDS.map((id) => ({ id, dot: create('div', 'message') }))
    element('network').replaceChildren(
      ...this.#links.map(({ line }) => line),
      ...this.#hosts.map(({ button }) => button),
      ...this.#links.map(({ button }) => button),
      ...this.#messages.map(({ dot }) => dot),
    )
  }

  /** @param {string} selected The host at which the visitor writes. */
  draw(selected) {
    for (const { id, button, bars } of this.#hosts) {
      const parts = MAPS.map((map) => this.#cluster.progress(id, map))
      for (const [index, part] of parts.entries()) {
        // A bar that lacks a single write must not look full.
        bars[index].style.setProperty('--part', `${part < 1 ? part * 85 : 100}%`)
      }
      button.classList.toggle('behind', Math.min(...parts) < 1)
      button.ariaPressed = `${id === selected}`
    }
    for (const { link, line, button } of this.#links) {
      for (const part of [line, button]) part.classList.toggle('cut', link.isCut)
      const action = link.isCut ? 'Heal' : 'Cut'
      button.ariaLabel = button.title = `${action} the link between ${link.ends.join(' and ')}`
    }
  }

  /** @param {number} part How far the messages have travelled, from 0 to 1. */
  drawMessages(part) {
    for (const { id, dot } of this.#messages) {
      const message = this.#cluster.messages.get(id)
      dot.hidden = !message
      if (!message) continue
      const isLost = message.link.isCut && part > 0.5
      place(dot, message.from, message.to, isLost ? 0.5 : part)
      dot.style.opacity = isLost ? `${2 - 2 * part}` : ''
      dot.classList.toggle('lost', isLost)
      dot.style.width = `${Math.min(7, 1 + Math.sqrt(message.bytes.length) / 5)}cqw`
    }
  }
}

/**
 * Put an element at a `part` of the way between two hosts. Returns the length of the whole way.
 * @param {HTMLElement} target
 * @param {string} from
 * @param {string} to
 * @param {number} part
 */
function place(target, from, to, part) {
  const [start, end] = [PLACES[from], PLACES[to]]
  const [right, down] = [end.x - start.x, end.y - start.y]
  target.style.left = `${start.x + right * part}cqw`
  target.style.top = `${start.y + down * part}cqw`
  target.style.setProperty('--direction', `${Math.atan2(down, right)}rad`)
  return Math.hypot(right, down)
}
