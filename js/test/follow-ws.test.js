'use strict'
// Tests publishers and followers over real WebSockets on this machine.

const assert = require('node:assert/strict')
const { once } = require('node:events')
const { createServer } = require('node:net')
const { test } = require('node:test')
const { WebSocket, WebSocketServer } = require('ws')
const { Host, Node, follow, newSecret } = require('../lib/index.js')
const { installExamples } = require('./follow-example.js')
const { FakeSocket, mockWarnings } = require('./follow-helpers.js')
const { clusterName, run, startNode, until } = require('./helpers.js')

/** Publish the keys under `flags/` on a new server. */
async function serve(t, host) {
  const server = new WebSocketServer({ host: '127.0.0.1', port: 0 })
  const publisher = host.publish({ prefix: 'flags/', server })
  t.after(async () => {
    await host.close()
    server.close()
  })
  await once(server, 'listening')
  return { server, publisher, url: `ws://127.0.0.1:${server.address().port}` }
}

function following(t, url, options) {
  const flags = follow(url, { WebSocket, ...options })
  t.after(() => flags.close())
  return flags
}

test('a follower gets the writes of a cluster, and no other byte of it', async (t) => {
  const [cluster, secret] = [clusterName('follow'), newSecret()]
  const writer = startNode(t, cluster, { id: 'hidden-writer', secrets: [secret] })
  writer.shared.set('flags/early', 'on')
  writer.shared.set('hidden-key', 'hidden-value')
  await writer.waitReady()
  const node = new Node(cluster, { id: 'hidden-server', secrets: [secret] })
  const received = []
  class Recording extends WebSocket {
    constructor(...args) {
      super(...args).on('message', (data) => received.push(Buffer.from(data)))
    }
  }
  const flags = following(t, (await serve(t, node)).url, { WebSocket: Recording })
  await flags.waitReady()
  assert.deepEqual(flags.entries(), [['flags/early', 'on']])

  writer.batch((batch) => batch.set('hidden-own', 'hidden-too').set('flags/own', 'visible'))
  writer.shared.delete('flags/early')
  await until(() => flags.keys().join() === 'flags/own')
  await writer.close()
  await until(() => flags.size === 0)

  const bytes = Buffer.concat(received)
  assert.ok(bytes.includes('visible'), 'the messages are not readable')
  const hidden = ['hidden', cluster, secret, Buffer.from(secret, 'hex'), '127.0.0.1', node.address]
  for (const part of hidden) assert.ok(!bytes.includes(part), `${part}`)
})

test('a node greets followers only when it is ready', async (t) => {
  mockWarnings(t)
  const seed = createServer().listen(0, '127.0.0.1')
  await once(seed, 'listening')
  const [cluster, address] = [clusterName('ready'), `127.0.0.1:${seed.address().port}`]
  const node = startNode(t, cluster, { seeds: [address] })
  const socket = new FakeSocket()
  node.publish({ prefix: '' }).accept(socket)
  const [silent] = await once(seed, 'connection')
  const sentEarly = socket.sent.length
  seed.close()
  silent.destroy()
  assert.equal(sentEarly, 0)
  startNode(t, cluster, { listen: address })
  await until(() => socket.sent.length === 1)
})

test('own and shared keys expire on an idle node', async (t) => {
  mockWarnings(t)
  const node = new Node(clusterName('expiry'))
  const flags = following(t, (await serve(t, node)).url)
  await flags.waitReady()
  // A key could expire before it is published, so it gets its TTL only after it has arrived.
  node.set('flags/own', 1)
  node.shared.set('flags/shared', 1)
  await until(() => flags.size === 2)
  node.set('flags/own', 1, { ttl: 50 })
  node.shared.set('flags/shared', 1, { ttl: 50 })
  await until(() => flags.size === 0)
})

test('a follower that stops reading catches up later', async (t) => {
  const host = new Host()
  const { server, url } = await serve(t, host)
  let client
  class Pausable extends WebSocket {
    constructor(...args) {
      client = super(...args)
    }
  }
  const flags = following(t, url, { WebSocket: Pausable })
  await flags.waitReady()
  client.pause()
  const [socket] = server.clients
  // Write until the buffers of the kernel are full, and then go on.
  for (let i = 0, overflows = 0; overflows < 50; i += 1) {
    host.set(`flags/${i % 10}`, String(i).padEnd(100_000))
    await new Promise(setImmediate)
    if (socket.bufferedAmount > 0) overflows += 1
    assert.ok(socket.bufferedAmount < 70_000)
  }
  client.resume()
  await until(() => flags.values().join() === [...new Map(host.entries()).values()].join())
})

test('a hostile client is closed, and the server goes on', async (t) => {
  const { publisher, url } = await serve(t, new Host())
  const attacks = [
    [1008, (socket) => socket.send('text')],
    [1009, (socket) => socket.send(Buffer.alloc(1025))],
    [1008, (socket) => Array.from({ length: 200 }, () => socket.ping())],
    [1002, (socket) => socket.send(Buffer.of(1), { mask: false })],
  ]
  for (const [code, attack] of attacks) {
    const socket = new WebSocket(url)
    await once(socket, 'message')
    attack(socket)
    assert.equal((await once(socket, 'close'))[0], code)
    assert.equal(publisher.followers, 0)
  }
})

test('a wrong URL is visible', async (t) => {
  const warnings = mockWarnings(t)
  const { server, url } = await serve(t, new Host())
  server.options.path = '/flags'
  const flags = following(t, `${url}/flag`)
  await until(() => warnings.length > 0)
  assert.match(warnings[0], /cannot follow ws:.*\/flag: Unexpected server response: 400/)
  await assert.rejects(flags.waitReady({ timeout: 0 }), /response: 400/)
})

test('a publisher and a closed follower let the process end', async () => {
  const work = async ({ Host, follow }, path) => {
    const { WebSocket, WebSocketServer } = require(path)
    const server = new WebSocketServer({ host: '127.0.0.1', port: 0 })
    const publisher = new Host().publish({ prefix: '', server })
    const ignore = () => {}
    publisher.accept({ readyState: 1, addEventListener: ignore, send: ignore })
    await require('node:events').once(server, 'listening')
    const flags = follow(`ws://127.0.0.1:${server.address().port}`, { WebSocket })
    await flags.waitReady()
    console.log(publisher.followers)
    flags.close()
    server.close()
  }
  assert.equal(await run(work, require.resolve('ws')), '2')
})

test('the example with authentication serves only the right token', async (t) => {
  const { url } = await installExamples(t).startServer('private.mjs', { TOKEN: 'right' })
  const tokens = ['wrong', 'right']
  const flags = following(t, async () => `${url}?token=${tokens.shift()}`)
  assert.match((await once(flags, 'disconnect'))[0].message, /\/: Unexpected server response: 401$/)
  await flags.waitReady()
})
