// The server of follow.js: a node that publishes, or a plain broadcast of each key and value.
'use strict'

const { once } = require('node:events')
const { setImmediate: nextTurn, setTimeout: sleep } = require('node:timers/promises')
const { answer, isPlasmid, now, plasmid, takeCpu, ws } = require('./follow-process.js')

const VALUE_BYTES = 100

const server = new ws.WebSocketServer({ host: '127.0.0.1', port: 0 })
const listening = once(server, 'listening')
const node = isPlasmid ? new plasmid.Node(`bench-follow-${process.pid}`) : undefined

let keys = 0
let writes = 0

/** @param {string} value */
function writeNext(value) {
  const key = `flags/${writes++ % keys}`
  if (node) return node.set(key, value)
  const message = Buffer.from(JSON.stringify([key, value]))
  for (const socket of server.clients) socket.send(message)
}

answer({
  /** @param {number} count */
  async listen(count) {
    keys = count
    for (let i = 0; i < keys; i += 1) writeNext('0'.padEnd(VALUE_BYTES))
    node?.publish({ prefix: 'flags/', server })
    await Promise.all([listening, node?.waitReady()])
    return server.address().port
  },

  /**
   * Write for a while, or as fast as possible if `rate` is too high. Returns the last value.
   * @param {number} rate
   * @param {number} seconds
   */
  async write(rate, seconds) {
    const start = now()
    let value = ''
    for (let i = 0; i < rate * seconds && now() < start + seconds * 1000; i += 1) {
      const wait = start + (i * 1000) / rate - now()
      await (wait > 0 ? sleep(wait) : nextTurn())
      value = String(now()).padEnd(VALUE_BYTES)
      writeNext(value)
    }
    await nextTurn()
    return value
  },

  /** Returns the most bytes that one socket buffers. @param {number} megabytes */
  async flood(megabytes) {
    for (let i = 0; i < megabytes * 100; i += 1) {
      writeNext(String(now()).padEnd(10_000))
      await nextTurn()
    }
    return Math.max(...Array.from(server.clients, (socket) => socket.bufferedAmount))
  },

  take: () => ({ serverCpu: takeCpu() }),

  async memory() {
    globalThis.gc?.()
    // Buffers are freed in the background.
    await sleep(100)
    return process.memoryUsage.rss()
  },
})
