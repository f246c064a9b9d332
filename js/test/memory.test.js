'use strict'
// A process can run for months: connections and rounds leave nothing in memory. `make test` makes a
// tenth of them, and `make test-deep` all.

const assert = require('node:assert/strict')
const { test } = require('node:test')
const { run } = require('./helpers.js')

const PART = process.env.DEEP ? 1 : 0.1

/**
 * Check that memory stays flat while a process does something so many times. `prepare` returns a
 * function that does it once.
 */
async function checkMemory(t, prepare, times) {
  const program = `async (plasmid, times) => {
    const work = await (${prepare})(plasmid)
    const repeat = async (times) => {
      const samples = []
      for (let time = 0; time < times; time += 1) {
        await work(time)
        // Garbage that piles up would move the result by 2 MB from run to run.
        if (time % (times / 100) === 0) {
          gc()
          samples.push(process.memoryUsage.rss())
        }
      }
      // V8 returns memory in the background, so a single sample can be too high.
      return Math.min(...samples.slice(-10))
    }
    // The first ones fill the caches.
    const before = await repeat(times)
    console.log((await repeat(times)) - before)
    process.exit()
  }`
  // Otherwise V8 takes 30 MB more before it looks for garbage.
  const flags = ['--expose-gc', '--max-semi-space-size=1']
  const growth = Number.parseInt(await run(program, { argument: times * PART, flags }))
  t.diagnostic(`resident memory has grown by ${growth} bytes in ${times * PART} repetitions`)
  assert.ok(growth < 2_000_000)
}

test('10,000 connections leave nothing in memory', (t) =>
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

test('1,000,000 rounds leave nothing in memory', (t) =>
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
