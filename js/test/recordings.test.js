'use strict'
// Replays the recordings of all conversations: the same calls have the same results here as in
// every other language. `tests/transcripts/RECORDINGS.md` describes the lines.

const assert = require('node:assert/strict')
const { mkdtempSync, readFileSync, readdirSync, rmSync, writeFileSync } = require('node:fs')
const { tmpdir } = require('node:os')
const { join } = require('node:path')
const { test } = require('node:test')
const { DurableState, Host, LocalState } = require('../lib/index.js')

const FOLDER = process.env.RECORDINGS ?? join(__dirname, '../../target/recordings')

/** A stream hands out so many bytes at a time. A longer message takes several pieces. */
const PIECE = 65_536

/** The name of a method or an option: `maxVersion` for `max_version`, and `ttl` for `ttl_ms`. */
const camel = (name) =>
  name.replace(/_ms$/, '').replace(/_(.)/g, (_, letter) => letter.toUpperCase())

/** The value that a word stands for. */
function value(word) {
  if (/^x([0-9a-f]{2})*$/.test(word)) return Buffer.from(word.slice(1), 'hex')
  if (/^\d+$/.test(word)) return word.length < 16 ? Number(word) : BigInt(word)
  return { true: true, false: false }[word] ?? word
}

/** The word that stands for a result. */
function show(result) {
  if (result === undefined || result === null) return 'none'
  if (result instanceof Uint8Array)
    return `x${result.toString('hex')}${result.again ? ' again' : ''}`
  return Array.isArray(result) ? `[${result.map(show)}]` : String(result)
}

/** The word that stands for an error. */
function reason({ code, limit, needed }) {
  const word = code.replace('ERR_PLASMID_', '').replace('DAMAGED', 'MALFORMED').toLowerCase()
  return ['!', word, limit?.replace(/[A-Z]/g, '_$&').toLowerCase() ?? needed]
    .filter(Boolean)
    .join(' ')
}

/** An end of a stream: `receive` writes to it, and `transmit` reads from it. */
class End {
  constructor(stream) {
    this.stream = stream.on('error', () => {})
    this.rest = Buffer.alloc(0)
  }
  receive(bytes) {
    if (!this.stream.errored) this.stream.write(bytes)
    if (this.stream.errored) throw this.stream.errored
  }
  transmit(max) {
    let piece = this.rest.length === 0 && this.stream.read()
    while (piece) {
      this.rest = Buffer.concat([this.rest, piece])
      piece = piece.length === PIECE && this.rest.length < max && this.stream.read()
    }
    const bytes = this.rest.subarray(0, max)
    this.rest = this.rest.subarray(max)
    return bytes
  }
  gossip() {
    this.stream.gossip()
  }
  get finished() {
    return this.stream.finished
  }
  get rounds() {
    return this.stream.rounds
  }
}

const row = ({ version, key, value }) => [version, key, value]

/** The calls that are not a method or a property of the same name. */
const calls = {
  entries: (host, id) =>
    host.entries(id).map(([key, value]) => [host.history(key, id)[0].version, key, value]),
  updates: (host, id) => host.updates(id).map(row),
  history: (host, key, options) =>
    host.history(key, options?.participant).map(({ version, value }) => [version, value]),
  participants: (host, options) => host.participants(options?.status),
  batch(host, ...words) {
    return host.batch((batch) => {
      while (words.length > 0) {
        if (words.shift() === 'set') batch.set(words.shift(), words.shift())
        else batch.delete(words.shift())
      }
    })
  },
  changes(host, options) {
    const { changes, cursor } = host.readChanges(options)
    const fields = ({ kind, participant, key, value, version, generation, shared }) => [
      kind,
      participant,
      key,
      value,
      version,
      generation,
      shared,
    ]
    return [changes.map(fields), cursor]
  },
  create_stream: (host, { oneRound, ...options } = {}) =>
    new End(host.createStream({ end: oneRound, highWaterMark: 0, ...options })),
  exchange: (host, { oneRound = true } = {}) =>
    new End(host.exchange({ end: oneRound, highWaterMark: 0 })),
  shared_entries: (host) => host.shared.updates().map(row),
  shared_len: (host) => host.shared.size,
}

const settings = ({ secrets, ...options }) => ({
  ...options,
  secrets: secrets && [secrets],
  encoding: 'buffer',
})

/** The calls that make hosts. `folder` is for their files. */
const library = (folder) => ({
  host(id, options) {
    const { path, content, ...rest } = options
    if (content) writeFileSync(join(folder, path), content)
    const state = path ? new DurableState(join(folder, path), options) : new LocalState(options)
    return new Host(id, { ...settings(rest), state })
  },
  restore: (snapshot, options) =>
    Host.restore(snapshot, { ...settings(options), state: new LocalState(options) }),
})

function replay(text, folder) {
  const objects = [library(folder)]
  for (const [at, line] of text.trimEnd().split('\n').entries()) {
    const [call, expected] = line.split(' = ')
    const [object, verb, ...words] = call.split(' ')
    const options = words.filter((word) => word.includes('=')).map((word) => word.split('='))
    const given = words.filter((word) => !word.includes('=')).map(value)
    if (options.length > 0)
      given.push(Object.fromEntries(options.map(([name, word]) => [camel(name), value(word)])))
    const on = objects[object.slice(1)]
    let result
    try {
      const [target, name] = verb.startsWith('shared_')
        ? [on.shared, camel(verb.slice(7))]
        : [on, camel(verb)]
      if (on instanceof Host && calls[verb]) result = calls[verb](on, ...given)
      else if (typeof target[name] === 'function') result = target[name](...given)
      else if (name in target) result = target[name]
      else throw new Error(`line ${at + 1}: there is no call ${verb}`)
      if (result instanceof Host || result instanceof End) result = `@${objects.push(result) - 1}`
    } catch (error) {
      if (!error.code?.startsWith('ERR_PLASMID_')) throw error
      result = reason(error)
    }
    assert.equal(
      typeof result === 'string' ? result : show(result),
      expected,
      `line ${at + 1}: ${call.slice(0, 200)}`,
    )
  }
}

for (const name of readdirSync(FOLDER)) {
  test(name, (t) => {
    const folder = mkdtempSync(join(tmpdir(), 'plasmid-'))
    t.after(() => rmSync(folder, { recursive: true }))
    replay(readFileSync(join(FOLDER, name), 'utf8'), folder)
  })
}
