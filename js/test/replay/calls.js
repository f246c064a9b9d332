'use strict'
// Adapters for recorded calls whose name or signature differs in JavaScript.

const { writeFileSync } = require('node:fs')
const { join } = require('node:path')
const { DurableState, Gossiper, Host, LocalState } = require('../../lib/index.js')

/** The maximum size of a stream's output chunk. A longer message spans several chunks. */
const MAX_CHUNK_BYTES = 65_536

/** Adapts a Node.js stream to the recorded calls: `receive` writes, and `transmit` reads. */
class StreamAdapter {
  constructor(stream) {
    this.stream = stream.on('error', () => {})
    this.rest = Buffer.alloc(0)
  }
  receive(bytes) {
    if (!this.stream.errored) this.stream.write(bytes)
    if (this.stream.errored) throw this.stream.errored
  }
  transmit(max) {
    let chunk = this.rest.length === 0 && this.stream.read()
    while (chunk) {
      this.rest = Buffer.concat([this.rest, chunk])
      chunk = chunk.length === MAX_CHUNK_BYTES && this.rest.length < max && this.stream.read()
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

/** The recorded calls that do not map directly to a method or property. */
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
    const fields = ['kind', 'participant', 'key', 'value', 'version', 'generation', 'shared']
    return [changes.map((change) => fields.map((field) => change[field])), cursor]
  },
  create_stream: (host, { oneRound, ...options } = {}) =>
    new StreamAdapter(host.createStream({ end: oneRound, highWaterMark: 0, ...options })),
  exchange: (host, { oneRound = true } = {}) =>
    new StreamAdapter(host.exchange({ end: oneRound, highWaterMark: 0 })),
  gossiper(host, address, ...seeds) {
    const options = Buffer.isBuffer(seeds.at(-1)) ? {} : seeds.pop()
    return new Gossiper(host, { address, seeds, ...options })
  },
  shared_entries: (host) => host.shared.updates().map(row),
  shared_len: (host) => host.shared.size,
  async take(reader, count) {
    const rows = []
    while (rows.length < count) {
      const { kind, sender, topic, value } = (await reader.next()).value
      rows.push([kind, sender, topic, value])
    }
    return rows
  },
  close: (object) => (object instanceof Host ? object.close() : object.return().then(() => {})),
  total_add: (host, prefix, ...rest) => host.totals(prefix).add(...rest),
  total_get: (host, prefix, name) => host.totals(prefix).get(name),
  total_ttl_ms: (host, prefix, name) => host.totals(prefix).ttl(name),
  total_clear: (host, prefix, name) => host.totals(prefix).clear(name),
  total_clear_all: (host, prefix) => host.totals(prefix).clearAll(),
}

const settings = ({ secrets, ...options }) => ({
  ...options,
  secrets: secrets && [secrets],
  encoding: 'buffer',
})

/** The recorded calls that create hosts. Their state files go in `directory`. */
const library = (directory) => ({
  host(id, options) {
    const { path, content, history, relaxed, ...rest } = options
    if (content) writeFileSync(join(directory, path), content)
    const state = path
      ? new DurableState(join(directory, path), { history, relaxed })
      : new LocalState({ history })
    return new Host(id, { ...settings(rest), state })
  },
  restore: (snapshot, { history, ...rest } = {}) =>
    Host.restore(snapshot, { ...settings(rest), state: new LocalState({ history }) }),
})

module.exports = { calls, library }
