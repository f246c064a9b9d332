'use strict'
// With `push: true`, writes flow through piped streams without any further call.

const assert = require('node:assert/strict')
const { randomBytes } = require('node:crypto')
const { createServer } = require('node:net')
const { join } = require('node:path')
const { pipeline } = require('node:stream/promises')
const { test } = require('node:test')
const { setImmediate: turn } = require('node:timers/promises')
const { DurableState, Host } = require('../lib/index.js')
const { clusterName, listen, run, startNode, tempDir, until } = require('./helpers.js')

const PUSH = { end: false, mode: 'push-pull', push: true }

/** Pipe two hosts together, and wait for the first round. */
async function link(t, a, b) {
  const [stream, exchange] = [a.createStream(PUSH), b.exchange({ push: true })]
  t.after(() => [stream, exchange].forEach((end) => end.destroy()))
  stream.pipe(exchange).pipe(stream)
  stream.gossip()
  await until(() => stream.rounds === 1 && exchange.rounds === 1)
  return { stream, exchange }
}

const arrives = (writer, reader, key, value) =>
  until(() => reader.get(key, { participant: writer.id }) === value)

test('a durable write flows once it is stored', async (t) => {
  const a = new Host('a', { state: new DurableState(join(tempDir(t), 'a')) })
  const b = new Host('b')
  const { stream } = await link(t, a, b)
  a.set('k', 'sync')
  await arrives(a, b, 'k', 'sync')
  await a.promises.set('k', 'async')
  await arrives(a, b, 'k', 'async')
  await a.promises.shared.set('k', 'shared')
  await until(() => b.shared.get('k') === 'shared')
  assert.equal(stream.rounds, 1)
  a.close()
})

test("an expiry in a node's thread flows", async (t) => {
  const cluster = clusterName('push')
  const [node, b] = [startNode(t, cluster), new Host('b', { cluster })]
  const { stream } = await link(t, node, b)
  for (const value of ['first', 'second']) {
    node.set('lease', value, { ttl: 200 })
    node.set('marker', value)
    await arrives(node, b, 'marker', value)
    await arrives(node, b, 'lease', undefined)
  }
  assert.equal(stream.rounds, 1)
})

test('a value that is too large for a push arrives in a round, over TCP', async (t) => {
  const [a, b] = [new Host('a'), new Host('b')]
  const serve = (socket) => socket.pipe(b.exchange({ push: true })).pipe(socket)
  const socket = (await listen(t, createServer(serve)))()
  const stream = a.createStream(PUSH)
  const ended = pipeline(socket, stream, socket)
  stream.gossip()
  await until(() => stream.rounds === 1)
  for (const value of [randomBytes(200_000).toString('hex'), 'small']) {
    a.set('k', value)
    await arrives(a, b, 'k', value)
    b.set('k', value)
    await arrives(b, a, 'k', value)
  }
  assert.ok(stream.rounds >= 3)
  stream.destroy()
  await assert.rejects(ended, { code: 'ERR_STREAM_PREMATURE_CLOSE' })
})

test('writes for a reader that does not read wait in the state', async (t) => {
  const [a, b] = [new Host('a'), new Host('b')]
  const { stream, exchange } = await link(t, a, b)
  exchange.unpipe(stream)
  for (let count = 0; count < 1000; count += 1) {
    b.set('k', randomBytes(5000).toString('hex'))
    await turn()
  }
  assert.ok(exchange.readableLength >= exchange.readableHighWaterMark)
  assert.ok(exchange.readableLength <= exchange.readableHighWaterMark + 65_536)
  a.set('k', 'the other direction still works')
  await arrives(a, b, 'k', a.get('k'))

  let bytes = 0
  exchange.on('data', (chunk) => (bytes += chunk.length)).pipe(stream)
  await arrives(b, a, 'k', b.get('k'))
  assert.ok(bytes < 200_000, `${bytes} bytes`)
})

test('closing the host does not fail an idle stream', async (t) => {
  const [a, b] = [new Host('a'), new Host('b')]
  const { stream } = await link(t, a, b)
  a.close()
  await turn()
  assert.equal(stream.errored, null)
})

test('push needs many rounds and a boolean', () => {
  const host = new Host('a')
  const oneRound = { name: 'RangeError', message: /end must be false/ }
  assert.throws(() => host.createStream({ push: true }), oneRound)
  assert.throws(() => host.exchange({ push: true, end: true }), oneRound)
  const wrongType = { name: 'TypeError', message: /push must be a boolean/ }
  assert.throws(() => host.createStream({ push: 1, end: false }), wrongType)
  assert.throws(() => host.exchange({ push: 'yes' }), wrongType)
})

test('an open stream lets the process end, and a destroyed one is collected', async () => {
  const work = async ({ Host, Node }, cluster) => {
    const turn = require('node:timers/promises').setImmediate
    const hosts = (globalThis.hosts = [new Host('a'), new Node(cluster)])
    const open = (host) => new WeakRef(host.exchange({ push: true }).resume())
    const [kept, destroyed] = [hosts.map(open), hosts.map(open)]
    await turn()
    destroyed.forEach((end) => end.deref().destroy())
    await turn()
    globalThis.gc()
    console.log([...kept, ...destroyed].map((end) => Boolean(end.deref())).join())
  }
  const printed = await run(work, clusterName('push-exit'), ['--expose-gc'])
  assert.equal(printed, 'true,true,false,false')
})
