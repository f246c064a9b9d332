// Compares `publish` and `follow` with a plain broadcast of the npm package ws. Each system has one
// process for its server, and one for all its followers. The systems take turns in short slices, so
// that noise hits both. Delivery is the time from a write to the follower's listener.
'use strict'

const { fork } = require('node:child_process')
const { once } = require('node:events')

const SYSTEMS = ['ws', 'plasmid']
const SLICES = 4
const SLICE_SECONDS = 0.5

/** Followers, writes a second, and published keys. The first case is the main one. */
const CASES = '1000,20,10 100,20,10 10000,2,10 1000,2,10 1000,200,10 1000,20,10000'.split(' ')

/** @typedef {(request: string, ...args: unknown[]) => Promise<any>} Call */

/**
 * Start a process. Returns a function that calls a function of its file.
 * @param {string} file
 * @param {string} system
 * @returns {Call}
 */
function start(file, system) {
  const child = fork(`${__dirname}/${file}`, [system], { execArgv: ['--expose-gc'] })
  child.on('exit', (code) => code === 0 || process.exit(1))
  return async (request, ...args) => {
    child.send([request, ...args])
    return (await once(child, request === 'exit' ? 'exit' : 'message'))[0]
  }
}

/**
 * Start a server with its followers. `bytes` is the growth of its memory for each follower.
 * @param {string} system
 * @param {number} count
 * @param {number} keys
 */
async function connect(system, count, keys) {
  const [server, clients] = [start('follow-server.js', system), start('follow-clients.js', system)]
  const port = await server('listen', keys)
  const before = await server('memory')
  await clients('connect', port, count)
  const bytes = ((await server('memory')) - before) / count
  return { server, clients, bytes, stop: () => clients('exit').then(() => server('exit')) }
}

/** @type {(...cells: (string | number)[]) => void} */
const printRow = (...cells) => console.log(`| ${cells.join(' | ')} |`)

/** @type {(values: number[]) => string} */
const compare = ([theirs, ours]) =>
  `${ours.toFixed(1)} / ${theirs.toFixed(1)} = ${(ours / theirs).toFixed(2)}`

/** @param {number[]} numbers */
async function measureDelivery([count, rate, keys]) {
  const pairs = []
  for (const system of SYSTEMS) pairs.push(await connect(system, count, keys))
  // The first slice warms up.
  for (let slice = 0; slice <= SLICES; slice += 1) {
    for (const { server, clients } of pairs) {
      if (slice === 1) await Promise.all([server('take'), clients('take')])
      await clients('awaitValue', await server('write', rate, SLICE_SECONDS))
    }
  }
  const results = []
  for (const { server, clients, bytes, stop } of pairs) {
    results.push({ ...(await server('take')), ...(await clients('take')), bytes })
    await stop()
  }
  const column = (/** @type {(result: any) => number} */ read) => results.map(read)
  const both = (/** @type {number[]} */ [theirs, ours]) =>
    `${ours.toFixed(0)} / ${theirs.toFixed(0)}`
  const columns = {
    median: column(({ median }) => median),
    p99: column(({ p99 }) => p99),
    server: column(({ serverCpu, samples }) => serverCpu / samples),
    follower: column(({ cpu, samples }) => cpu / samples),
    delivered: column(({ samples }) => samples / count / SLICES / SLICE_SECONDS),
    memory: column(({ bytes }) => bytes / 1000),
  }
  const times = [columns.median, columns.p99, columns.server, columns.follower].map(compare)
  printRow(count, rate, keys, ...times, both(columns.delivered), both(columns.memory))
}

/** Write far more than the kernel buffers, to followers that do not read. */
async function measureStall() {
  const [count, megabytes] = [10, 20]
  console.log(`\n${count} followers that do not read, after ${megabytes} MB of writes:`)
  for (const system of SYSTEMS) {
    const { server, clients, stop } = await connect(system, count, 10)
    await clients('pause')
    const buffered = await server('flood', megabytes)
    const before = await server('memory')
    await server('flood', megabytes)
    const growth = ((await server('memory')) - before) / 1e6
    console.log(
      `${system}: up to ${(buffered / 1000).toFixed(0)} KB in one socket. ` +
        `The same writes again add ${growth.toFixed(1)} MB to the server.`,
    )
    await stop()
  }
}

async function main() {
  const given = process.argv.slice(2)
  console.log('Each cell is plasmid / ws.\n')
  const titles = ['Followers', 'Writes/s', 'Keys', 'Median, ms', 'p99, ms']
  titles.push('Server CPU a message, µs', 'Follower CPU a message, µs')
  titles.push('Writes/s delivered', 'Server KB a follower')
  printRow(...titles)
  printRow(...titles.map(() => '---'))
  for (const text of given.length > 0 ? given : CASES) {
    await measureDelivery(text.split(',').map(Number))
  }
  if (given.length === 0) await measureStall()
}

main()
