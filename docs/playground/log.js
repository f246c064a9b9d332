// The list of the messages that have brought news, and of the visitor's actions.

import { chip, create, element } from './dom.js'

const MAX_LINES = 60

/** @param {import('./cluster.js').Delivery} delivery */
export function logDelivery({ from, to, size, updates }) {
  const parts = updates.map(([map, count]) => {
    const part = chip(map, `${map} ×${count}`)
    part.style.flexBasis = `${count * 2.5}%`
    return part
  })
  const route = create('span', 'route', `${from} → ${to}`)
  const bytes = create('span', 'size', `${size} B`)
  add(create('li', 'delivery', route, create('span', 'updates', ...parts), bytes))
}

/** @param {string} text */
export function logAction(text) {
  add(create('li', 'action', text))
}

export function clearLog() {
  element('log').replaceChildren()
}

/** @param {HTMLElement} line */
function add(line) {
  const log = element('log')
  log.prepend(line)
  log.children[MAX_LINES]?.remove()
}
