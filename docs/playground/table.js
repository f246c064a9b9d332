// The table of the value that each host has for each key.

import { IDS, SHARED } from './cluster.js'
import { chip, create, element, setText } from './dom.js'

/** @typedef {import('./cluster.js').Row} Row */

export class Table {
  #cluster
  #onPick
  /** Rows are kept, so that they keep the focus. @type {Map<string, HTMLTableRowElement>} */
  #rows = new Map()

  /**
   * @param {import('./cluster.js').Cluster} cluster
   * @param {(row: { map: string, key: string }) => void} onPick
   */
  constructor(cluster, onPick) {
    this.#cluster = cluster
    this.#onPick = onPick
    element('rows').replaceChildren()
  }

  draw() {
    const rows = new Map(this.#cluster.rows().map((row) => [`${row.map} ${row.key}`, row]))
    for (const [name, line] of this.#rows) {
      if (rows.has(name)) continue
      line.remove()
      this.#rows.delete(name)
    }
    const body = element('rows')
    for (const [index, [name, row]] of [...rows].entries()) {
      const line = this.#rows.get(name) ?? this.#createRow(row)
      this.#rows.set(name, line)
      if (body.children[index] !== line) body.insertBefore(line, body.children[index] ?? null)
      IDS.forEach((id, column) => this.#drawCell(line.cells[column + 1], id, row))
    }
    element('no-keys').hidden = rows.size > 0
  }

  /** @param {Row} row */
  #createRow({ map, key }) {
    const button = create('button', 'key', chip(map), create('bdi', '', key))
    button.ariaLabel = `${key}, ${map === SHARED ? 'shared' : `own key of ${map}`}`
    button.title = key
    button.onclick = () => this.#onPick({ map, key })
    const head = create('th', '', button)
    head.scope = 'row'
    return create('tr', '', head, ...IDS.map(() => create('td', '')))
  }

  /**
   * @param {HTMLElement} cell
   * @param {string} id
   * @param {Row} row
   */
  #drawCell(cell, id, row) {
    const value = this.#cluster.get(id, row)
    setText(cell, value ?? '–')
    cell.classList.toggle('behind', value !== row.value)
    cell.title = (value ?? 'no value') + (value === row.value ? '' : ' (out of date)')
  }
}
