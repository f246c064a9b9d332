// A member of the benchmark `delivery`, with plasmid or the npm package redis. It answers the
// requests `write` and `take`, which src/delivery/member.rs describes.
'use strict'

const readline = require('node:readline')
const { setTimeout: sleep } = require('node:timers/promises')

const VALUE_BYTES = 100
const START_TIMEOUT_MS = 30_000

const number = Number(process.argv[2])
const setup = Object.fromEntries(process.argv.slice(3).map((word) => word.split('=')))
const reads = number > 0 || Number(setup.writers) > 1
const keys = Math.floor(Number(setup.size) / Number(setup.writers))

/** @typedef {(key: string, value: string) => unknown} Write */

const now = process.hrtime.bigint
/** @type {(value: number | bigint, length: number) => string} */
const digits = (value, length) => String(value).padStart(length, '0')
/** @type {(a: bigint, b: bigint) => bigint} */
const max = (a, b) => (a > b ? a : b)

/** @type {bigint[][]} */
const samples = []
let writes = 0

/** @param {string} value */
function read(value) {
  const time = now()
  const [written, writer] = [BigInt(value.slice(0, 20)), BigInt(value.slice(20, 23))]
  if (Number(writer) !== number) samples.push([writer, written, time - written])
}

/** @returns {Promise<Write>} */
async function startPlasmid() {
  const { Node } = require('../../../js/lib')
  const node = new Node('bench', { id: String(number) })
  if (reads) node.on('change', (change) => change.kind === 'set' && read(String(change.value)))
  const deadline = Date.now() + START_TIMEOUT_MS
  while (node.members().length < Number(setup.processes)) {
    if (Date.now() > deadline) throw new Error('another member is missing')
    await sleep(20)
  }
  const map = setup.keys === 'shared' ? node.shared : node
  return (key, value) => map.set(key, value)
}

/** @returns {Promise<Write>} */
async function startRedis() {
  const { createClient } = require('redis')
  const connect = () => {
    /** @param {number} attempts */
    const reconnectStrategy = (attempts) => attempts * 20 < START_TIMEOUT_MS && 20
    const client = createClient({ socket: { host: '127.0.0.1', noDelay: true, reconnectStrategy } })
    // Errors are expected only until the server listens.
    const ignore = () => {}
    return client
      .on('error', ignore)
      .once('ready', () => client.off('error', ignore))
      .connect()
  }
  if (reads) await (await connect()).subscribe('c', read)
  const client = await connect()
  // This client cannot turn replies off, but the writer does not wait for them.
  return (_key, value) => client.publish('c', value)
}

/**
 * @param {Write} write
 * @param {bigint[]} schedule
 */
async function follow(write, [start, period, planned, deadline]) {
  let [count, last, late] = [0n, 0n, 0n]
  for (; count < planned; count++) {
    const due = start + count * period
    const key = `${digits(number, 3)}-${digits(writes++ % keys, 6)}`
    while (now() < due) await sleep(Math.ceil(Number(due - now()) / 1e6))
    const time = now()
    if (time > deadline) break
    write(key, (digits(time, 20) + digits(number, 3)).padEnd(VALUE_BYTES, '.'))
    last = time
    late = max(late, time - due)
  }
  return [count, last, late]
}

async function main() {
  const write = await (setup.system === 'plasmid' ? startPlasmid() : startRedis())
  console.log('"ready"')
  for await (const line of readline.createInterface({ input: process.stdin })) {
    const [request, ...numbers] = line.split(' ')
    if (request === 'write') console.log(`[${await follow(write, numbers.map(BigInt))}]`)
    else if (request === 'take') console.log(`[${samples.splice(0).map((one) => `[${one}]`)}]`)
    else throw new Error(`unknown request: ${line}`)
  }
  process.exit(0)
}

main()
