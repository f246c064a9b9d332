'use strict'
// Tests of messages, and of the adapter for Socket.IO.

const assert = require('node:assert/strict')
const { spawn } = require('node:child_process')
const { randomUUID } = require('node:crypto')
const { once } = require('node:events')
const { test } = require('node:test')
const { setTimeout } = require('node:timers/promises')
const { Server } = require('socket.io')
const { io } = require('socket.io-client')
const { Host } = require('../lib/index.js')
const { createAdapter } = require('../lib/socket.io.js')
const { gossip } = require('./helpers.js')

test('a reader gets decoded messages and gaps, and ends with the host', async () => {
  const [a, b] = [new Host('a', { encoding: 'json' }), new Host('b')]
  const messages = a.messages('chat/')
  a.broadcast('chat/1', [1])
  gossip(a, b)
  b.send('a', 'chat/2', 'no JSON')
  gossip(a, b)
  a.evict('b')
  a.close()
  const all = []
  for await (const message of messages) all.push(message)
  assert.deepEqual(all[0], { kind: 'message', sender: 'a', topic: 'chat/1', value: [1] })
  assert.deepEqual(all[1].raw, Buffer.from('no JSON'))
  assert.deepEqual(all.slice(2), [{ kind: 'gap', sender: 'b' }])
})

test('a waiting reader gets an own message, and a signal ends its wait', async () => {
  const [host, controller] = [new Host('a'), new AbortController()]
  const messages = host.messages('', { signal: controller.signal })
  const [first, second] = [messages.next(), messages.next()]
  host.broadcast('topic', 17)
  assert.equal((await first).value.value, '17')
  controller.abort()
  await assert.rejects(second, { name: 'AbortError' })
})

test('two servers of Socket.IO share their rooms', async (t) => {
  const cluster = randomUUID()
  const [one, other] = [0, 1].map(() => new Server(0, { adapter: createAdapter({ cluster }) }))
  const client = io(`http://localhost:${other.httpServer.address().port}`)
  t.after(() => Promise.all([client.close(), one.close(), other.close()]))
  const [socket] = await once(other, 'connection')
  socket.join('room')
  while ((await one.in('room').fetchSockets()).length === 0) await setTimeout(10)
  const line = new Promise((resolve) => client.once('line', resolve))
  one.to('elsewhere').emit('line', 'unseen')
  one.to('room').emit('line', [Buffer.of(1, 2), { secret: 1, toJSON: () => 'public' }])
  assert.deepEqual(await line, [Buffer.of(1, 2), 'public'])
})

test('a request of Socket.IO does not wait for a killed server', async (t) => {
  const cluster = randomUUID()
  const adapter = createAdapter({ cluster, heartbeatTimeout: 3_600_000 })
  const [server, options] = [new Server(0, { adapter }), JSON.stringify({ cluster })]
  const code = `const { createAdapter } = require('../lib/socket.io.js')
    new (require('socket.io').Server)(0, { adapter: createAdapter(${options}) })`
  const other = spawn(process.execPath, ['-e', code], { cwd: __dirname, stdio: 'inherit' })
  t.after(() => Promise.all([other.kill(), server.close()]))
  const count = () => server.sockets.adapter.serverCount()
  while ((await count()) < 2) await setTimeout(10)
  other.kill('SIGKILL')
  while ((await count()) > 1) await setTimeout(10)
  assert.deepEqual(await server.fetchSockets(), [])
})
