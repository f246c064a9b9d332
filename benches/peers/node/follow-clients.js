// The followers of follow.js. Each one keeps a map, and reports when a value arrives.
'use strict'

const { once } = require('node:events')
const { setTimeout: sleep } = require('node:timers/promises')
const { answer, isPlasmid, now, plasmid, takeCpu, ws } = require('./follow-process.js')

/** The number of followers that connect at the same time. */
const CONNECTING = 100

/** @type {any[]} */
const sockets = []
/** The newest value of each follower. @type {string[]} */
const newest = []
/** @type {number[]} */
let delays = []

class WebSocket extends ws.WebSocket {
  /** @param {unknown[]} args */
  constructor(...args) {
    super(...args)
    sockets.push(this)
  }
}

/** @param {string} url */
async function connectOne(url) {
  const number = newest.push('') - 1
  const note = (/** @type {string} */ value) => {
    delays.push(now() - parseFloat(value))
    newest[number] = value
  }
  if (isPlasmid) {
    const flags = plasmid.follow(url, { WebSocket })
    await flags.waitReady({ timeout: 60_000 })
    flags.on('change', (/** @type {{ value: string }} */ { value }) => note(value))
  } else {
    const [socket, flags] = [new WebSocket(url), new Map()]
    await once(socket, 'open')
    socket.on('message', (/** @type {Buffer} */ message) => {
      const [key, value] = JSON.parse(String(message))
      flags.set(key, value)
      note(value)
    })
  }
}

answer({
  /**
   * @param {number} port
   * @param {number} count
   */
  async connect(port, count) {
    const connectMore = async () => {
      while (newest.length < count) await connectOne(`ws://127.0.0.1:${port}`)
    }
    await Promise.all(Array.from({ length: CONNECTING }, connectMore))
  },

  /** Wait until every follower has this value. @param {string} value */
  async awaitValue(value) {
    const deadline = now() + 30_000
    while (!newest.every((own) => own === value)) {
      if (now() > deadline) throw new Error('a follower lacks the last value')
      await sleep(20)
    }
  },

  pause: () => sockets.forEach((socket) => socket.pause()),

  /** Returns the delays since the last call, in milliseconds. */
  take() {
    const cpu = takeCpu()
    const sorted = Float64Array.from(delays).sort()
    const at = (/** @type {number} */ share) => sorted[Math.floor(sorted.length * share)]
    delays = []
    return { cpu, samples: sorted.length, median: at(0.5), p99: at(0.99) }
  },
})
