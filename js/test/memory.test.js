'use strict'
// Memory leak tests for connections and rounds. `make test` runs a tenth of the iterations, and
// `make test-deep` runs all of them.

const assert = require('node:assert/strict')
const { test } = require('node:test')
const { run } = require('./helpers.js')

const SCALE = process.env.DEEP ? 1 : 0.1

/**
 * Check that resident memory stays flat while a child process repeats an operation. `prepare`
 * returns the function that performs one iteration.
 */
async function checkMemory(t, prepare, times) {
  const program = `async (plasmid, times) => {
    const work = await (${prepare})(plasmid)
    const repeat = async (times) => {
      const samples = []
      for (let time = 0; time < times; time += 1) {
        await work(time)
        // Collect before sampling. Otherwise the result varies by 2 MB between runs.
        if (time % (times / 100) === 0) {
          gc()
          samples.push(process.memoryUsage.rss())
        }
      }
      // V8 returns memory in the background, so a single sample can be too high.
      return Math.min(...samples.slice(-10))
    }
    // The first pass is a warm-up that fills the caches.
    const before = await repeat(times)
    console.log((await repeat(times)) - before)
    process.exit()
  }`
  // Limit V8's young generation, which would otherwise grow by 30 MB.
  const flags = ['--expose-gc', '--max-semi-space-size=1']
  const growth = Number.parseInt(await run(program, { argument: times * SCALE, flags }))
  t.diagnostic(`resident memory has grown by ${growth} bytes in ${times * SCALE} repetitions`)
  assert.ok(growth < 2_000_000)
}

test('10,000 connections leak no memory', (t) =>
  checkMemory(
    t,
    async (plasmid) => {
      const { createServer, connect } = require('node:net')
      const { once } = require('node:events')
      const [p, q] = [new plasmid.Host('p'), new plasmid.Host('q')]
      const server = createServer((socket) => socket.pipe(q.exchange()).pipe(socket))
      await once(server.listen(0, '127.0.0.1'), 'listening')
      return async (time) => {
        q.set('key', time)
        const socket = connect(server.address().port, '127.0.0.1')
        socket.pipe(p.createStream()).pipe(socket)
        await once(socket, 'close')
        if (p.get('key', { participant: 'q' }) !== String(time)) throw new Error('not received')
      }
    },
    10_000,
  ))

test('1,000,000 rounds leak no memory', (t) =>
  checkMemory(
    t,
    (plasmid) => {
      const [p, q] = [new plasmid.Host('p'), new plasmid.Host('q')]
      return (time) => {
        q.set('key', time)
        let [message, from, to] = [p.initiate(), p, q]
        while (message.length > 0) [message, from, to] = [to.receive(message), to, from]
        if (p.get('key', { participant: 'q' }) !== String(time)) throw new Error('not received')
      }
    },
    1_000_000,
  ))
