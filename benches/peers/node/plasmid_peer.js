// Benchmarks the original npm package, plasmid 0.0.0, which is loaded from NODE_PATH. Reads one
// request per line, such as `set on`, and answers each with a line of JSON.
'use strict'

const crypto = require('crypto')
const readline = require('readline')
const { Transform } = require('stream')
const plasmid = require('plasmid')

const padded = (prefix, number, digits) => prefix + String(number).padStart(digits, '0')
const id = (number) => padded('member-', number, 9)
const key = (number) => padded('key-', number, 12)
// 48 random bytes as 64 base64 characters.
const value = () => crypto.randomBytes(48).toString('base64')

async function clocked(work) {
  const start = process.hrtime.bigint()
  await work()
  return Number(process.hrtime.bigint() - start)
}

async function sets(history) {
  const SETS = 100000
  const KEYS = 10000
  const host = new plasmid.Host(id(0), { state: new plasmid.LocalState({ history }) })
  const keys = Array.from({ length: KEYS }, (_, at) => key(at))
  const values = Array.from({ length: SETS }, value)
  const ns = await clocked(() => {
    for (let at = 0; at < SETS; ++at) host.set(keys[at % KEYS], values[at])
  })
  return { ns: ns / SETS }
}

// Serializes objects as lines of JSON, and adds their size to `wire.bytes`.
const lines = (wire) =>
  new Transform({
    writableObjectMode: true,
    transform(object, _, done) {
      const line = Buffer.from(JSON.stringify(object) + '\n')
      wire.bytes += line.length
      done(null, line)
    }
  })

// Parses lines of JSON into objects.
function objects() {
  let rest = ''
  return new Transform({
    readableObjectMode: true,
    transform(bytes, _, done) {
      const parts = (rest + bytes).split('\n')
      rest = parts.pop()
      for (const part of parts) this.push(JSON.parse(part))
      done()
    }
  })
}

// Pulls updates from `source`, but only for participants that `reader` already knows.
function pull(reader, source, wire) {
  return new Promise((resolve) => {
    const stream = reader.createStream()
    const asked = stream.pipe(lines(wire)).pipe(objects())
    const answered = asked.pipe(source.exchange()).pipe(lines(wire)).pipe(objects())
    answered.pipe(stream).on('finish', resolve)
  })
}

async function coldSync() {
  const PARTICIPANTS = 1000
  const KEYS = 100
  const source = new plasmid.Host(id(PARTICIPANTS))
  const stream = source.createStream()
  for (let number = 0; number < PARTICIPANTS; ++number) {
    for (let at = 0; at < KEYS; ++at) {
      stream.write({ r: id(number), k: key(number * KEYS + at), v: value(), n: at + 1 })
    }
  }
  const reader = new plasmid.Host(id(PARTICIPANTS + 1))
  const wire = { bytes: 0 }
  const ns = await clocked(async () => {
    // Version 0.0.0 pulls only known participants. The reverse pull introduces them to `reader`.
    await pull(source, reader, wire)
    await pull(reader, source, wire)
  })
  const entries = PARTICIPANTS * KEYS
  const reached = reader.getDigest().reduce((sum, { n }) => sum + n, 0)
  if (reached !== entries) throw new Error(`${reached} of ${entries} entries arrived`)
  return { ns: ns / entries, bytes: wire.bytes / entries }
}

async function measure([name, how]) {
  if (name === 'set') return sets(how === 'on')
  if (name === 'sync') return coldSync()
  throw new Error(`unknown request: ${name}`)
}

async function main() {
  for await (const line of readline.createInterface({ input: process.stdin })) {
    console.log(JSON.stringify(await measure(line.split(' '))))
  }
}

main()
