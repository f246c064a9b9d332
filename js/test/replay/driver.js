'use strict'
// Replays one recording. `tests/transcripts/RECORDINGS.md` describes its lines.

const assert = require('node:assert/strict')
const { calls, library } = require('./calls.js')

/** The name of a method or an option: `maxVersion` for `max_version`, and `ttl` for `ttl_ms`. */
const camel = (name) =>
  name.replace(/_ms$/, '').replace(/_(.)/g, (_, letter) => letter.toUpperCase())

/** The value that a word stands for. */
function value(word) {
  if (/^x([0-9a-f]{2})*$/.test(word)) return Buffer.from(word.slice(1), 'hex')
  if (/^\d+$/.test(word)) return word.length < 16 ? Number(word) : BigInt(word)
  return { true: true, false: false }[word] ?? word
}

/** The word that stands for a result. A new host or stream is added to `objects`. */
function show(result, objects) {
  if (Buffer.isBuffer(result)) return `x${result.toString('hex')}${result.again ? ' again' : ''}`
  if (Array.isArray(result)) return `[${result.map((item) => show(item))}]`
  return result instanceof Object ? `@${objects.push(result) - 1}` : String(result ?? 'none')
}

/** The words that stand for an error. */
function reason(error) {
  if (error.name !== 'PlasmidError') return String(error)
  const code = error.code.replace('ERR_PLASMID_', '').replace('DAMAGED', 'MALFORMED')
  const detail = error.limit?.replace(/[A-Z]/g, '_$&') ?? error.needed ?? ''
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
  const given = words.filter((word) => !word.includes('=')).map(value)
  const pairs = words.filter((word) => word.includes('=')).map((word) => word.split('='))
  const options = pairs.map(([name, word]) => [camel(name), value(word)])
  if (options.length > 0) given.push(Object.fromEntries(options))
  try {
    return show(call(objects[object.slice(1)], verb, given), objects)
  } catch (error) {
    return reason(error)
  }
}

/** Throws at the first call that has another result. `folder` is for the files of hosts. */
exports.replay = (recording, folder) => {
  const objects = [library(folder)]
  for (const [at, line] of recording.trimEnd().split('\n').entries()) {
    const [words, expected] = line.split(' = ')
    const result = run(objects, words.split(' '))
    assert.equal(result, expected, `line ${at + 1}: ${words.slice(0, 200)}`)
  }
}
