'use strict'
// Replays one recording. `tests/transcripts/RECORDINGS.md` describes its lines.

const assert = require('node:assert/strict')
const { calls, library } = require('./calls.js')

/** Convert a recorded name to JavaScript: `max_version` to `maxVersion`, `ttl_ms` to `ttl`. */
const camel = (name) =>
  name.replace(/_ms$/, '').replace(/_(.)/g, (_, letter) => letter.toUpperCase())

/** Parse one argument of a recorded call. */
function parseArgument(word) {
  if (/^x([0-9a-f]{2})*$/.test(word)) return Buffer.from(word.slice(1), 'hex')
  if (/^-?\d+$/.test(word)) return word.length < 16 ? Number(word) : BigInt(word)
  return { true: true, false: false }[word] ?? word
}

/** Format a result as in a recording. A new host, stream or reader is added to `objects`. */
function formatResult(result, objects) {
  if (Buffer.isBuffer(result)) return `x${result.toString('hex')}${result.again ? ' again' : ''}`
  if (Array.isArray(result)) return `[${result.map((item) => formatResult(item))}]`
  return result instanceof Object ? `@${objects.push(result) - 1}` : String(result ?? 'none')
}

/** Format an error as in a recording. */
function formatError(error) {
  if (error.name !== 'PlasmidError') return String(error)
  // This error has no property `limit`.
  if (/LIMIT/.test(error.code) && /^total overflow/.test(error.message)) return '! limit total'
  const code = error.code.replace('ERR_PLASMID_', '').replace('DAMAGED', 'MALFORMED')
  const limit = error.limit?.replace(/^(interval|failureTimeout)$/, '$&Ms')
  const detail = limit?.replace(/[A-Z]/g, '_$&') ?? error.needed ?? ''
  return `! ${code} ${detail}`.trim().toLowerCase()
}

function call(object, verb, given) {
  if (Object.hasOwn(calls, verb)) return calls[verb](object, ...given)
  const target = verb.startsWith('shared_') ? object.shared : object
  const name = camel(verb.replace(/^shared_/, ''))
  assert.ok(name in target, `unknown verb ${verb}`)
  return typeof target[name] === 'function' ? target[name](...given) : target[name]
}

function run(objects, [object, verb, ...words]) {
  const given = words.filter((word) => !word.includes('=')).map(parseArgument)
  const pairs = words.filter((word) => word.includes('=')).map((word) => word.split('='))
  const options = pairs.map(([name, word]) => [camel(name), parseArgument(word)])
  if (options.length > 0) given.push(Object.fromEntries(options))
  try {
    const result = call(objects[object.slice(1)], verb, given)
    const format = (value) => formatResult(value, objects)
    return result instanceof Promise ? result.then(format, formatError) : format(result)
  } catch (error) {
    return formatError(error)
  }
}

/**
 * Replay a recording, and reject at the first result that differs. State files go in `directory`.
 */
exports.replay = async (recording, directory) => {
  const objects = [library(directory)]
  for (const [at, line] of recording.trimEnd().split('\n').entries()) {
    const [words, expected] = line.split(' = ')
    const result = run(objects, words.split(' '))
    // Only readers wait. Between other calls, a stream must not move bytes by itself.
    const actual = result instanceof Promise ? await result : result
    assert.equal(actual, expected, `line ${at + 1}: ${words.slice(0, 200)}`)
  }
}
