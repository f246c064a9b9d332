// A map that can list its rows in order, even while thousands of them change each second.

/**
 * @template {{ name: string }} Row
 */
export class Table {
  /** @type {Map<string, Row>} */
  #rows = new Map()
  /** @type {Row[]} */
  #sorted = []
  /** The rows that `#sorted` lacks. @type {Set<Row>} */
  #added = new Set()
  /** The rows of `#sorted` that are gone. @type {Set<Row>} */
  #deleted = new Set()

  get size() {
    return this.#rows.size
  }

  /** @param {string} name */
  get(name) {
    return this.#rows.get(name)
  }

  /**
   * Add a row, or update the one with the same name in place.
   * @param {Row} row
   */
  set(row) {
    const known = this.#rows.get(row.name)
    if (known) {
      Object.assign(known, row)
    } else {
      this.#rows.set(row.name, row)
      this.#added.add(row)
    }
  }

  /** @param {string} name */
  delete(name) {
    const row = this.#rows.get(name)
    if (row && !this.#added.delete(row)) this.#deleted.add(row)
    this.#rows.delete(name)
  }

  /**
   * The rows, sorted by name. The result is the same array until a row is added or deleted.
   * @returns {readonly Row[]}
   */
  sorted() {
    const deleted = this.#deleted
    if (deleted.size > 0) this.#sorted = this.#sorted.filter((row) => !deleted.has(row))
    if (this.#added.size > 0) this.#sorted = merge(this.#sorted, [...this.#added])
    this.#added.clear()
    deleted.clear()
    return this.#sorted
  }
}

/**
 * Insert rows into a sorted array. A binary search saves comparing all the other names.
 * @template {{ name: string }} Row
 * @param {Row[]} sorted
 * @param {Row[]} added
 */
function merge(sorted, added) {
  const merged = new Array(sorted.length + added.length)
  let [from, to] = [0, 0]
  for (const row of added.sort((a, b) => (a.name < b.name ? -1 : 1))) {
    let [low, high] = [from, sorted.length]
    while (low < high) {
      const middle = (low + high) >>> 1
      if (sorted[middle].name < row.name) low = middle + 1
      else high = middle
    }
    while (from < low) merged[to++] = sorted[from++]
    merged[to++] = row
  }
  while (from < sorted.length) merged[to++] = sorted[from++]
  return merged
}
