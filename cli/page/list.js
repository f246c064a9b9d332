// A list of any length, which has elements only for the rows in sight. Their heights can differ.

import { element, find } from './dom.js'

/** Browsers limit the height of an element. A longer list scrolls faster than its scroll bar. */
const MAX_HEIGHT = 8_000_000

/** @template {object} Item */
export class List {
  #box
  #track = document.createElement('div')
  #window = document.createElement('div')
  #template
  #options
  /** @type {readonly Item[]} */
  #items = []
  /** The index of the item that the keyboard is on. */
  #active = 0
  /** The number of rows above the upper edge. It can be a fraction. */
  #top = 0
  /** The scroll position that corresponds to `#top`, and the pixels of scrolling for one row. */
  #scroll = { top: 0, perRow: 1 }
  /** The height of each item's row, at the current width. @type {WeakMap<Item, number>} */
  #heights = new WeakMap()

  /**
   * @param {string} id The element that becomes the list.
   * @param {object} options
   * @param {string} options.template The id of the template of a row.
   * @param {(row: HTMLElement, item: Item) => void} options.fill
   * @param {(item: Item) => void} options.choose Called for a click, Enter or Space.
   */
  constructor(id, options) {
    this.#options = options
    this.#template = find(options.template, HTMLTemplateElement).content.children[0]
    this.#box = Object.assign(element(id), { className: 'list', role: 'listbox', tabIndex: 0 })
    this.#box.appendChild(this.#track).append(this.#window)
    this.#box.addEventListener('scroll', () => this.#draw())
    this.#box.addEventListener('keydown', (event) => this.#press(event))
    new ResizeObserver(() => {
      this.#heights = new WeakMap()
      this.#draw()
    }).observe(this.#box)
  }

  /**
   * Show these items. The rows in sight stay in place when others come or go above them.
   * @param {readonly Item[]} items
   * @param {string} emptyText
   */
  show(items, emptyText) {
    this.#readScroll()
    if (items !== this.#items) {
      const moved = (/** @type {number} */ index) => {
        const found = index > 0 ? items.indexOf(this.#items[index]) : -1
        return found < 0 ? index : found
      }
      this.#top = moved(Math.floor(this.#top)) + (this.#top % 1)
      this.#active = moved(this.#active)
      this.#items = items
    }
    if (items.length > 0) delete this.#box.dataset.empty
    else this.#box.dataset.empty = emptyText
    this.#draw()
  }

  /** Go back to the first row. */
  rewind() {
    this.#readScroll()
    this.#top = this.#active = 0
  }

  #readScroll() {
    const { scrollTop } = this.#box
    if (scrollTop !== this.#scroll.top) this.#top = scrollTop / this.#scroll.perRow
    this.#scroll.top = scrollTop
  }

  #addRow() {
    const row = /** @type {HTMLElement} */ (this.#template.cloneNode(true))
    const offset = this.#window.children.length
    Object.assign(row, { id: `${this.#box.id}-${offset}`, role: 'option' }).classList.add('row')
    row.addEventListener('click', () => this.#choose(Math.floor(this.#top) + offset))
    return this.#window.appendChild(row)
  }

  /**
   * The height of a row in pixels, or 0 if there is no such row.
   * @param {number} index
   */
  #height(index) {
    const item = this.#items[index]
    if (item && !this.#heights.has(item)) {
      const row = this.#addRow()
      this.#options.fill(row, item)
      this.#heights.set(item, row.getBoundingClientRect().height || 1)
      row.remove()
    }
    return this.#heights.get(item) ?? 0
  }

  /**
   * The number of rows that fit into the box. It can be a fraction.
   * @param {number} start The index of the first row to count.
   * @param {1 | -1} step Whether to count downwards or upwards.
   */
  #fitting(start, step) {
    let [rows, space] = [0, this.#box.clientHeight]
    for (let index = start; space > 0 && index in this.#items; index += step) {
      rows += Math.min(space / this.#height(index), 1)
      space -= this.#height(index)
    }
    return rows
  }

  #draw() {
    this.#readScroll()
    const [box, total] = [this.#box, this.#items.length]
    const maxTop = total - this.#fitting(total - 1, -1)
    const perRow = Math.min(this.#height(0) || 1, MAX_HEIGHT / maxTop)
    this.#top = clamp(this.#top, maxTop)
    this.#active = clamp(this.#active, total - 1)
    const first = Math.floor(this.#top)

    this.#track.style.height = total > 0 ? `calc(100% + ${Math.ceil(maxTop * perRow)}px)` : '0'
    // Setting the position stops a smooth scroll, so do it only if the rows have moved.
    if (Math.abs(box.scrollTop - this.#top * perRow) >= 1) box.scrollTop = this.#top * perRow
    this.#scroll = { top: box.scrollTop, perRow }
    this.#window.style.top = `${box.scrollTop - (this.#top % 1) * this.#height(first)}px`

    const shown = this.#items.slice(first, first + 1 + Math.ceil(this.#fitting(first + 1, 1)))
    const rows = /** @type {HTMLCollectionOf<HTMLElement>} */ (this.#window.children)
    while (rows.length > shown.length) rows[rows.length - 1].remove()
    shown.forEach((item, offset) => {
      const row = rows[offset] ?? this.#addRow()
      row.ariaPosInSet = String(first + offset + 1)
      row.ariaSetSize = String(total)
      row.ariaSelected = String(first + offset === this.#active)
      this.#options.fill(row, item)
    })
    box.setAttribute('aria-activedescendant', rows[this.#active - first]?.id ?? '')
  }

  /** @param {number} index */
  #choose(index) {
    if (index >= this.#items.length) return
    this.#active = index
    this.#options.choose(this.#items[index])
  }

  /** @param {KeyboardEvent} event */
  #press(event) {
    const page = (/** @type {1 | -1} */ step) => Math.floor(this.#fitting(this.#active, step)) || 1
    /** @type {Record<string, number>} */
    const steps = {
      ArrowUp: -1,
      ArrowDown: 1,
      PageUp: -page(-1),
      PageDown: page(1),
      Home: -Infinity,
      End: Infinity,
    }
    if (event.key === 'Enter' || event.key === ' ') {
      this.#choose(this.#active)
    } else if (event.key in steps) {
      this.#readScroll()
      this.#active = clamp(this.#active + steps[event.key], this.#items.length - 1)
      const fitting = this.#fitting(this.#active, -1)
      this.#top = Math.min(Math.max(this.#top, this.#active + 1 - fitting), this.#active)
      this.#draw()
    } else {
      return
    }
    event.preventDefault()
  }
}

/**
 * @param {number} number
 * @param {number} max
 */
function clamp(number, max) {
  return Math.max(0, Math.min(number, max))
}
