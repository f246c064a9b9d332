'use strict'
// Tests the limits of a publisher, with sockets in memory and a mock clock.

const assert = require('node:assert/strict')
const { EventEmitter } = require('node:events')
const { createServer } = require('node:http')
const { test } = require('node:test')
const { Host, Publisher } = require('../lib/index.js')
const { native } = require('../lib/native.js')
const { openHost } = require('../lib/options.js')
const fakes = require('./follow-helpers.js')

const { FakeSocket, followFake, mockTime, mockWarnings, nextTurn, publishing } = fakes

/** Give `publisher` a socket without a follower. */
function accepted(publisher) {
  const socket = new FakeSocket()
  publisher.accept(socket)
  return socket
}

test('publish needs a prefix, and an empty one publishes every key', async (t) => {
  const { host, publisher } = publishing(t, { other: 1 })
  assert.throws(() => host.publish(), /options must be an object/)
  assert.throws(() => host.publish({}), /prefix must be a string/)
  assert.throws(() => host.publish({ prefix: '', server: 80 }), /server must be a WebSocketServer/)
  assert.throws(() => host.publish({ prefix: '', server: createServer() }), /around this HTTP/)
  assert.throws(() => publisher.accept(new EventEmitter()), /socket must be a WebSocket/)
  const { flags } = followFake(t, host.publish({ prefix: '' }))
  await flags.waitReady()
  assert.deepEqual(flags.entries(), [['other', '1']])
  host.close()
  assert.throws(() => host.publish({ prefix: '' }), { code: 'ERR_PLASMID_CLOSED' })
})

test('a violation closes only that socket, and names the reason', async (t) => {
  const { host, publisher } = publishing(t)
  const { flags } = followFake(t, publisher)
  await flags.waitReady()
  const repeat = (count, work) => Array.from({ length: count }, work)
  const violations = [
    [1008, /not binary/, (socket) => socket.receive('hello')],
    [1009, /1,024 bytes/, (socket) => socket.receive(Buffer.alloc(1025))],
    [1008, /malformed|limit/i, (socket) => socket.receive(Buffer.alloc(100, 0xff))],
    [1008, /without waiting/, (socket) => repeat(1000, () => socket.receive([]))],
    [1008, /too many pings/, (socket) => repeat(51, () => socket.emit('ping'))],
  ]
  for (const [code, reason, violate] of violations) {
    const socket = accepted(publisher)
    assert.equal(publisher.followers, 2)
    violate(socket)
    assert.equal(socket.closed.code, code)
    assert.match(socket.closed.reason, reason)
    assert.equal(publisher.followers, 1)
  }
  host.set('flags/a', 1)
  await nextTurn()
  assert.equal(flags.get('flags/a'), '1')
})

test('pings are limited only while the follower floods or does not read', async (t) => {
  const pass = mockTime(t)
  const { host, publisher } = publishing(t)
  const { sockets } = followFake(t, publisher)
  await nextTurn()
  const socket = sockets[0].peer
  const pingSlowly = async () => {
    for (let i = 0; i < 30; i += 1) socket.emit('ping')
    await pass(5000)
  }
  await pingSlowly()
  await pingSlowly()
  assert.equal(socket.closed, undefined)
  socket.stall()
  host.set('flags/large', 'x'.repeat(2000))
  await pingSlowly()
  await pingSlowly()
  assert.deepEqual(socket.closed, { code: 1008, reason: 'too many pings' })
})

test('a request over the rate is answered later', async (t) => {
  const pass = mockTime(t)
  const { publisher } = publishing(t, { 'flags/a': 1 })
  const { flags, sockets } = followFake(t)
  await nextTurn()
  const socket = sockets[0].peer
  publisher.accept(socket)
  // These use up the burst before the follower's first request arrives.
  for (let i = 0; i < 50; i += 1) socket.receive([])
  await pass(19)
  assert.equal(flags.connected, false)
  await pass(1)
  assert.equal(flags.connected, true)
})

for (const kind of ['ws', 'standard']) {
  test(`a follower that does not read holds one message, on a ${kind} socket`, async (t) => {
    const pass = mockTime(t)
    const { host, publisher } = publishing(t)
    const { flags, sockets } = followFake(t, publisher)
    await nextTurn()
    const socket = sockets[0].peer
    if (kind === 'standard') Object.assign(socket, { on: undefined, addEventListener() {} })
    socket.stall()
    for (let i = 0; i < 300; i += 1) {
      host.set(`flags/${i % 100}`, String(i).padEnd(500))
      await nextTurn()
    }
    const held = socket.bufferedAmount
    assert.ok(held < 2000, `${held} bytes`)
    await pass(10_000)
    assert.equal(socket.bufferedAmount, held)
    socket.resume()
    await pass(kind === 'ws' ? 0 : 20)
    assert.deepEqual(flags.entries(), host.entries())
  })
}

test('a socket that is still opening is greeted when it is open', (t) => {
  const socket = Object.assign(new FakeSocket(), { readyState: 0 })
  publishing(t).publisher.accept(socket)
  assert.equal(socket.sent.length, 0)
  socket.readyState = 1
  socket.dispatch('open')
  assert.equal(socket.sent.length, 1)
})

test('a socket that has closed or cannot send is not counted', (t) => {
  const { publisher } = publishing(t)
  publisher.accept(Object.assign(new FakeSocket(), { readyState: 3 }))
  publisher.accept(Object.assign(new FakeSocket(), { send: () => assert.fail('broken') }))
  accepted(publisher).dispatch('error')
  assert.equal(publisher.followers, 0)
})

test('only a quiet connection gets a heartbeat, every five seconds', async (t) => {
  const pass = mockTime(t)
  const { host, publisher } = publishing(t)
  accepted(publisher).close(1000)
  await nextTurn()
  const [socket, { sockets }] = [accepted(publisher), followFake(t, publisher)]
  for (let i = 0; i < 15; i += 1) {
    host.set('flags/a', i)
    await pass(1000)
  }
  assert.ok(sockets[0].peer.sent.every(({ length }) => length > 0))
  assert.deepEqual(
    socket.sent.slice(1).map(({ length }) => length),
    [0, 0, 0],
  )
})

test('followers wait for readiness, and are then sent on to another server', async (t) => {
  const [pass, warnings] = [mockTime(t), mockWarnings(t)]
  const handle = openHost('a', {})
  let isReady = false
  const publisher = new Publisher(handle, { prefix: '' }, (isLast) => {
    if (isLast) throw new Error('10.0.0.1 is silent')
    return isReady
  })
  t.after(() => publisher.close())
  const early = accepted(publisher)
  await pass(10_000)
  assert.deepEqual([early.sent, early.closed.code], [[], 1013])
  assert.doesNotMatch(early.closed.reason, /10\.0/)
  assert.deepEqual(warnings, ['followers are refused until the node is ready: 10.0.0.1 is silent'])

  const { flags } = followFake(t, publisher)
  await pass(1000)
  assert.equal(flags.connected, false)
  isReady = true
  native.set(handle.forChange(), 'a', '1')
  await nextTurn()
  assert.deepEqual(flags.entries(), [['a', '1']])
})

test('a publisher closes with its host, and leaves its server to the next one', async (t) => {
  const server = Object.assign(new EventEmitter(), { options: { maxPayload: 0 } })
  const connect = (socket = new FakeSocket()) => server.emit('connection', socket) && socket
  const host = new Host()
  const publisher = host.publish({ prefix: '', server })
  assert.equal(server.options.maxPayload, 1024)
  const first = connect()
  host.close()
  await nextTurn()
  for (const socket of [first, connect(), accepted(publisher)])
    assert.equal(socket.closed.code, 1001)
  publishing(t).host.publish({ prefix: '', server })
  assert.deepEqual([connect().closed, connect().sent.length], [undefined, 1])
})

test('a key with several values causes one warning a minute', async (t) => {
  const warnings = mockWarnings(t)
  const { host } = publishing(t, { 'flags/a': 'own' })
  for (const value of [1, 2]) {
    host.shared.set('flags/a', value)
    await nextTurn()
  }
  assert.equal(warnings.length, 1)
  assert.match(warnings[0], /"flags\/a" has different values/)
})

for (const closed of ['publisher', 'host']) {
  test(`closing the ${closed} first sends the last write`, async (t) => {
    const parts = publishing(t)
    const { flags } = followFake(t, parts.publisher)
    await flags.waitReady()
    parts.host.set('flags/maintenance', 'on')
    parts[closed].close()
    await nextTurn()
    assert.deepEqual([flags.get('flags/maintenance'), flags.connected], ['on', false])
  })
}

test('while changes cannot be published, no follower stays connected', async (t) => {
  const [pass, warnings] = [mockTime(t), mockWarnings(t)]
  const { host, publisher } = publishing(t)
  const { flags } = followFake(t, publisher)
  await nextTurn()
  const failure = t.mock.method(native, 'publisherUpdate', () => assert.fail('too many bytes'))
  host.set('flags/a', 1)
  await pass(2000)
  assert.match(flags.error.message, /code 1011/)
  assert.deepEqual(warnings, ['the keys cannot be published: too many bytes'])
  failure.mock.restore()
  await pass(2500)
  assert.deepEqual([flags.get('flags/a'), flags.connected], ['1', true])
})
