// Typed access to the elements of index.html.

/**
 * @template {HTMLElement} T
 * @param {string} id
 * @param {new () => T} type
 * @returns {T}
 */
export function find(id, type) {
  const found = document.getElementById(id)
  if (found instanceof type) return found
  throw new TypeError(`index.html has no ${type.name} with the id ${id}`)
}

/** @param {string} id */
export const element = (id) => find(id, HTMLElement)

/** @param {string} id */
export const button = (id) => find(id, HTMLButtonElement)

/**
 * Set the text of an element. An unchanged text keeps the user's selection, and is not announced
 * again by a screen reader.
 * @param {Element} target
 * @param {string} text
 */
export function setText(target, text) {
  if (target.textContent !== text) target.textContent = text
}

/**
 * Set the text of each child of a row.
 * @param {Element} row
 * @param {string[]} texts
 */
export function setCells(row, texts) {
  texts.forEach((text, index) => setText(row.children[index], text))
}
