// Finds and creates elements. Text never becomes markup.

/**
 * @template {Element} T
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

/**
 * @template {keyof HTMLElementTagNameMap} T
 * @param {T} tag
 * @param {string} className
 * @param {(Node | string)[]} children
 */
export function create(tag, className, ...children) {
  const created = document.createElement(tag)
  created.className = className
  created.append(...children)
  return created
}

/**
 * An unchanged text is not announced again by a screen reader.
 * @param {Element} target
 * @param {string} text
 */
export function setText(target, text) {
  if (target.textContent !== text) target.textContent = text
}

/**
 * Return a label in the colour of a map.
 * @param {string} map
 */
export const chip = (map, text = map) => create('span', `chip map-${map}`, text)
