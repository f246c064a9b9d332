'use strict'
// Memory leak tests for connections and rounds. A few repetitions with large values find a leaked
// message or value. `DEEP=1` adds many repetitions with small values, which find a few bytes.
// `DEEP=10` makes ten times as many.

const assert = require('node:assert/strict')
const { test } = require('node:test')
const { run } = require('./helpers.js')

/**
 * Check that resident memory stays flat while a child process repeats an operation. `prepare`
 * returns the function that performs one iteration, which gets a new value of `bytes` bytes.
 */
async function checkMemory(t, prepare, { times, bytes, collections }) {
  const program = `async (plasmid) => {
    const work = await (${prepare})(plasmid)
    const repeat = async () => {
      const samples = []
      for (let time = 1; time <= ${times}; time += 1) {
        await work(String(time).padEnd(${bytes}))
        // Collect before sampling. Otherwise the result varies by 2 MB between runs.
        if (time % ${times / collections} === 0) {
          gc()
          samples.push(process.memoryUsage.rss())
        }
      }
      // V8 returns memory in the background, so a single sample can be too high.
      return Math.min(...samples.slice(-${collections / 10 + 2}))
    }
    // The first pass is a warm-up that fills the caches.
    const before = await repeat()
    console.log((await repeat()) - before)
    process.exit()
  }`
  // Limit V8's young generation, which would otherwise grow by 30 MB. Without its background
  // threads, the memory does not depend on when they run.
  const flags = ['--expose-gc', '--max-semi-space-size=1', '--single-threaded']
  const growth = Number.parseInt(await run(program, null, flags))
  t.diagnostic(`resident memory has grown by ${growth} bytes`)
  assert.ok(growth < 2_000_000)
}

async function connection(plasmid) {
  const { createServer, connect } = require('node:net')
  const { once } = require('node:events')
  const [p, q] = [new plasmid.Host('p'), new plasmid.Host('q')]
  const server = createServer((socket) => socket.pipe(q.exchange()).pipe(socket))
  await once(server.listen(0, '127.0.0.1'), 'listening')
  return async (value) => {
    q.set('key', value)
    const socket = connect(server.address().port, '127.0.0.1')
    socket.pipe(p.createStream()).pipe(socket)
    await once(socket, 'close')
    if (p.get('key', { participant: 'q' }) !== value) throw new Error('not received')
  }
}

function round(plasmid) {
  const [p, q] = [new plasmid.Host('p'), new plasmid.Host('q')]
  return (value) => {
    q.set('key', value)
    let [message, from, to] = [p.initiate(65_536), p, q]
    while (message.length > 0) [message, from, to] = [to.receive(message, 65_536), to, from]
    if (p.get('key', { participant: 'q' }) !== value) throw new Error('not received')
  }
}

for (const [name, prepare, manyTimes] of [
  ['connections', connection, 1_000 * process.env.DEEP],
  ['rounds', round, 100_000 * process.env.DEEP],
]) {
  test(`${name} leak no message`, (t) =>
    checkMemory(t, prepare, { times: 200, bytes: 40_000, collections: 20 }))

  if (process.env.DEEP) {
    test(`${manyTimes} ${name} leak no memory`, (t) =>
      checkMemory(t, prepare, { times: manyTimes, bytes: 0, collections: 100 }))
  }
}
