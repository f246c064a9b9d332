// The dialog that shows a whole value, and edits a shared key.
//
// The lists have only the start of each value, so the dialog reads the value from the agent. A
// write names the value that it replaces, and the agent refuses it if the key has another one.

import * as agent from './agent.js'
import { button, element, find, setText } from './dom.js'
import { FORMATS, bestFormat, holds } from './formats.js'
import { indent, jsonError } from './json.js'
import { count, duration, visible } from './text.js'

const dialog = find('editor', HTMLDialogElement)
const keyInput = find('key', HTMLInputElement)
const valueInput = find('value', HTMLTextAreaElement)
const formatInput = find('format', HTMLSelectElement)
const expiryInput = find('expiry', HTMLSelectElement)
const ttlInput = find('ttl', HTMLInputElement)

/**
 * The state of the dialog. Each opening has a new one, so a late answer cannot affect another key.
 * @typedef {object} Edit
 * @property {agent.Place} [place] Missing for a new key.
 * @property {boolean} isWritable
 * @property {boolean} [isLoaded] Whether the text area has the whole value.
 * @property {string} format The format of the text area.
 * @property {string} [tag] Names the value that was read. Missing if there was none.
 * @property {number} [ttlMs]
 * @property {number} [size] The number of bytes that were read.
 * @property {boolean} [isBusy] Whether a read or write is under way.
 * @property {boolean} [isDoubtful] Whether the key may have changed since the last check.
 * @property {boolean} [isChecking]
 * @property {boolean} [isDeleting] Whether the next click on Delete deletes.
 * @property {string} [conflict]
 * @property {string} [error]
 */

/** @type {Edit} */
let current = { isWritable: false, format: 'text' }

/**
 * Open the dialog for a key, or without `place` for a new shared key.
 * @param {agent.Place | undefined} place
 * @param {boolean} allowsWrites
 */
export async function openEditor(place, allowsWrites) {
  const isWritable = allowsWrites && place?.member === undefined
  /** @type {Edit} */
  const edit = (current = { place, isWritable, format: 'text', isLoaded: !place })
  keyInput.value = valueInput.value = ttlInput.value = ''
  expiryInput.value = 'never'
  draw()
  if (!dialog.open) dialog.showModal()
  if (!place) return keyInput.focus()
  valueInput.focus()

  await attempt(edit, async () => {
    const stored = await agent.read(place)
    if (edit !== current) return
    if (stored) {
      Object.assign(edit, {
        tag: stored.tag,
        ttlMs: stored.ttlMs,
        size: stored.bytes.length,
        format: bestFormat(stored.bytes),
      })
      valueInput.value = FORMATS[edit.format].show(stored.bytes)
      valueInput.setSelectionRange(0, 0)
      if (stored.ttlMs !== undefined) expiryInput.value = 'keep'
    } else {
      edit.error = 'The key has no value any more.'
    }
    edit.isLoaded = true
  })
}

/**
 * Warn if the open key has another value now.
 * @param {import('./cluster.js').Change[]} changes
 */
export function noticeChanges(changes) {
  const { place } = current
  if (!dialog.open || !place) return
  current.isDoubtful ||= changes.some(({ kind, shared, participant, key = place.key }) => {
    const isInMap = shared ? place.member === undefined : place.member === participant
    return kind === 'reset' || (isInMap && key === place.key)
  })
  check(current)
}

/**
 * Ask the agent for the key's current tag. A change may be older than the value that was read.
 * @param {Edit} edit
 */
async function check(edit) {
  if (edit.isChecking || !edit.place) return
  edit.isChecking = true
  try {
    while (edit.isDoubtful && dialog.open && !edit.isBusy && !edit.conflict) {
      edit.isDoubtful = false
      const stored = await agent.read(edit.place, 'HEAD')
      if (stored?.tag === edit.tag || edit.isBusy) continue
      edit.conflict = stored ? 'The key has a new value.' : 'The key was deleted, or has expired.'
      draw()
    }
  } catch {
    // The next change tries again, and the agent checks each write anyway.
    edit.isDoubtful = true
  }
  edit.isChecking = false
}

/**
 * Run a step, and show its error.
 * @param {Edit} edit
 * @param {() => Promise<void>} step
 */
async function attempt(edit, step) {
  if (edit.isBusy) return
  Object.assign(edit, { isBusy: true, isDeleting: false, error: undefined })
  draw()
  try {
    await step()
  } catch (error) {
    const text = error instanceof Error ? error.message : String(error)
    if (error instanceof agent.Conflict) edit.conflict = `Nothing was written. ${text}`
    else edit.error = text
  }
  edit.isBusy = false
  draw()
  check(edit)
}

const keyName = () => current.place?.key ?? keyInput.value.toWellFormed()
const bytes = () => FORMATS[current.format].parse(valueInput.value)

/** @returns {Record<string, string>} */
function unchanged() {
  return current.tag === undefined ? { 'if-none-match': '*' } : { 'if-match': current.tag }
}

/**
 * Write, and close the dialog if that has worked.
 * @param {() => Promise<void>} request
 */
function write(request) {
  const edit = current
  if (!edit.isWritable || !edit.isLoaded) return
  attempt(edit, async () => {
    try {
      await request()
    } catch (error) {
      // The user may have left the dialog, but must learn that the write has failed.
      if (edit !== current || !dialog.open) alert(`A write has failed. ${error}`)
      throw error
    }
    if (edit === current) dialog.close()
  })
}

/** @param {boolean} overwrites Whether to replace a value that the user has not seen. */
function save(overwrites) {
  const ttl = { keep: 'keep', after: ttlInput.value }[expiryInput.value]
  const [key, { tag }, conditions] = [keyName(), current, overwrites ? {} : unchanged()]
  write(async () => {
    const value = bytes()
    const error = jsonError(value)
    const stored = error && (await agent.read({ key }))
    if (stored && (overwrites || stored.tag === tag) && !jsonError(stored.bytes)) {
      const reason = `The new value is not valid JSON: ${visible(error)}`
      const isWanted = confirm(`${reason}\n\nReplace the valid JSON anyway?`)
      if (!isWanted) throw new Error(`Nothing was written. ${reason}`)
    }
    await agent.set(key, value, ttl, conditions)
  })
}

function draw() {
  const { place, isWritable, isLoaded, isBusy, ttlMs, conflict, error } = current
  const owner = place?.member === undefined ? '' : ` of ${place.member}`
  setText(element('editor-title'), place ? visible(place.key + owner) : 'New shared key')
  element('key-field').hidden = !!place
  keyInput.required = !place

  valueInput.readOnly = !isWritable || !isLoaded
  formatInput.value = current.format
  const expiry = ttlMs === undefined ? '' : `in ${duration(ttlMs)}`
  setText(element('facts'), size() + (expiry && !isWritable ? `, expires ${expiry}` : ''))
  drawIndent()
  setText(element('keep'), `As before, ${expiry}`)
  element('keep').hidden = !expiry
  ttlInput.hidden = expiryInput.value !== 'after'

  setText(element('conflict-text'), conflict ?? '')
  element('conflict').hidden = !conflict
  setText(element('error'), error ?? '')
  element('error').hidden = !error

  for (const id of ['expiry-field', 'overwrite', 'save']) element(id).hidden = !isWritable
  for (const id of ['overwrite', 'delete', 'save']) button(id).disabled = !isLoaded || !!isBusy
  button('delete').hidden = !isWritable || current.tag === undefined
  setText(button('delete'), current.isDeleting ? 'Delete everywhere?' : 'Delete')
}

function drawIndent() {
  button('indent').hidden = !/^\s*[[{]/.test(valueInput.value)
}

function size() {
  if (!current.isLoaded) return current.isBusy ? 'Loading …' : ''
  if (!current.isWritable) return count(current.size ?? 0, 'byte')
  try {
    return count(bytes().length, 'byte')
  } catch {
    return 'invalid'
  }
}

element('form').addEventListener('submit', (event) => {
  event.preventDefault()
  save(false)
})
valueInput.addEventListener('keydown', ({ key, ctrlKey, metaKey }) => {
  if (key === 'Enter' && (ctrlKey || metaKey)) button('save').click()
})
valueInput.addEventListener('input', () => setText(element('facts'), size()))
valueInput.addEventListener('input', drawIndent)
expiryInput.addEventListener('change', draw)
formatInput.addEventListener('change', () => {
  const format = formatInput.value
  attempt(current, async () => {
    const value = bytes()
    if (!holds(format, value)) throw new Error('That format cannot hold this value exactly.')
    valueInput.value = FORMATS[format].show(value)
    current.format = format
  })
})
button('indent').addEventListener('click', () => {
  attempt(current, async () => {
    const error = jsonError(bytes())
    if (error) throw new Error(`The value is not valid JSON: ${visible(error)}`)
    valueInput.value = indent(valueInput.value)
  })
})
button('overwrite').addEventListener('click', () => save(true))
button('reload').addEventListener('click', () => {
  openEditor(current.place ?? { key: keyName() }, current.isWritable)
})
button('delete').addEventListener('click', () => {
  if (current.isDeleting) return write(() => agent.remove(keyName(), unchanged()))
  current.isDeleting = true
  draw()
})
button('close').addEventListener('click', () => dialog.close())
