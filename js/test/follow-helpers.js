'use strict'
// WebSockets in memory, and a mock clock, for the tests of publishers and followers.

const { EventEmitter } = require('node:events')
const { setImmediate: nextTurn } = require('node:timers/promises')
const { Host, follow } = require('../lib/index.js')

/** One end of a connection in memory. It behaves like a WebSocket of the package `ws`. */
class FakeSocket extends EventEmitter {
  readyState = 1
  /** All messages that were passed to `send`. */
  sent = []
  /** The messages that wait while the peer does not read, with their callbacks. */
  #buffer

  get bufferedAmount() {
    return (this.#buffer ?? []).reduce((sum, [message]) => sum + message.length + 2, 0)
  }

  addEventListener(type, listener) {
    this.on(`event:${type}`, listener)
  }

  dispatch(type, event = {}) {
    this.emit(`event:${type}`, event)
  }

  /** Receive text or bytes. */
  receive(data) {
    this.dispatch('message', {
      data: typeof data === 'string' ? data : Uint8Array.from(data).buffer,
    })
  }

  send(message, onSent) {
    this.sent.push(message)
    if (this.#buffer) this.#buffer.push([message, onSent])
    else this.#deliver(message, onSent)
  }

  #deliver(message, onSent) {
    queueMicrotask(() => {
      this.peer?.receive(message)
      onSent?.()
    })
  }

  /** Act as if the peer did not read. */
  stall() {
    this.#buffer = []
  }

  resume() {
    for (const [message, onSent] of this.#buffer) this.#deliver(message, onSent)
    this.#buffer = undefined
  }

  close(code, reason = '') {
    for (const end of [this, this.peer]) {
      if (!end || end.readyState === 3) continue
      Object.assign(end, { readyState: 3, closed: { code, reason } })
      queueMicrotask(() => end.dispatch('close', end.closed))
    }
  }
}

/**
 * Start a follower on fake sockets. `network.publisher` accepts them, if there is one. `sockets`
 * has the follower's end of each attempt.
 */
function followFake(t, publisher, { url = 'ws://a.test/', ...options } = {}) {
  const network = { publisher, sockets: [] }
  class WebSocket extends FakeSocket {
    constructor(url, protocols) {
      super()
      Object.assign(this, { url, protocols, peer: Object.assign(new FakeSocket(), { peer: this }) })
      network.sockets.push(this)
      network.publisher?.accept(this.peer)
    }
  }
  const flags = follow(url, { WebSocket, ...options })
  t.after(() => flags.close())
  return Object.assign(network, { flags })
}

/** Create a host with some keys, and publish those under `flags/`. */
function publishing(t, keys = {}) {
  const host = new Host()
  for (const [key, value] of Object.entries(keys)) host.set(key, value)
  t.after(() => host.close())
  return { host, publisher: host.publish({ prefix: 'flags/' }) }
}

/** Replace the timers and the clocks. Returns a function that lets time pass in steps. */
function mockTime(t) {
  t.mock.timers.enable({ apis: ['setTimeout', 'setInterval', 'Date'], now: 1e12 })
  t.mock.method(performance, 'now', () => Date.now() - 1e12)
  return async (time, step = Math.min(time, 500)) => {
    await nextTurn()
    for (let passed = 0; passed < time; passed += step) {
      t.mock.timers.tick(Math.min(step, time - passed))
      await nextTurn()
    }
  }
}

/** Collect the warnings that would be printed during a test. */
function mockWarnings(t) {
  const warnings = []
  t.mock.method(process, 'emitWarning', (text, name) => {
    if (name === 'PlasmidWarning') warnings.push(text)
  })
  return warnings
}

module.exports = { FakeSocket, followFake, mockTime, mockWarnings, nextTurn, publishing }
