'use strict'
// Unknown options and events.
//
// An unknown option is an error, or the program would run without its secret, its file or its TTL.
// An unknown event gets only a warning, because programs for the original npm package can have such
// a listener.

const { argumentError } = require('./errors.js')

/** The maximum number of warnings in a process. */
const MAX_WARNINGS = 100

/**
 * The warnings so far.
 * @type {Set<string>}
 */
const warned = new Set()

/**
 * Throw if an option in `given` is not in `known`.
 * @param {object} given
 * @param {string[]} known
 */
function refuseUnknown(given, known) {
  for (const name in given) {
    if (known.includes(name) || Reflect.get(given, name) === undefined) continue
    throw argumentError(TypeError, `unknown option ${JSON.stringify(name)}${advice(name, known)}`)
  }
}

/**
 * Suggest the option that was probably meant.
 * @param {string} name
 * @param {string[]} known
 */
function advice(name, known) {
  if (['port', 'host', 'address', 'bind'].includes(name) && known.includes('listen')) {
    return ": a node takes its address as listen: '10.0.0.7:9000'"
  }
  // This is a real option of a host, so it is no misspelling of `seeds`.
  if (name === 'seed' && known.includes('listen')) return ''
  /** @param {string} text */
  const plain = (text) => text.toLowerCase().replaceAll('_', '')
  const meant =
    known.find((option) => isTypo(plain(name), plain(option))) ??
    known.find((option) => plain(name).startsWith(plain(option)))
  return meant === undefined ? '' : `: did you mean ${meant}?`
}

/**
 * Whether two words are equal but for one wrong, missing or extra letter, or two swapped letters.
 * @param {string} one
 * @param {string} other
 */
function isTypo(one, other) {
  let same = 0
  while (same < one.length && one[same] === other[same]) same += 1
  const [a, b] = [one.slice(same), other.slice(same)]
  const swapped = a.charAt(1) + a.charAt(0) + a.slice(2)
  return a.slice(1) === b.slice(1) || a === b.slice(1) || a.slice(1) === b || swapped === b
}

/** The events of every emitter. `events.once` and `events.on` also listen for `error`. */
const COMMON_EVENTS = ['error', 'newListener', 'removeListener']

/**
 * Warn, once for each name, if a program listens for an event that is not in `known`.
 * @param {unknown} event
 * @param {string[]} known
 */
function warnOfUnknownEvent(event, known) {
  if (typeof event !== 'string' || known.includes(event) || COMMON_EVENTS.includes(event)) return
  const text = `the event ${JSON.stringify(event)} never comes: listen for ${known.join(', ')}`
  if (warned.has(text) || warned.size >= MAX_WARNINGS) return
  warned.add(text)
  process.emitWarning(text, 'PlasmidWarning')
}

exports.refuseUnknown = refuseUnknown
exports.warnOfUnknownEvent = warnOfUnknownEvent
