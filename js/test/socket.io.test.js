'use strict'
// Tests of the adapter for Socket.IO. `make test-oldest` runs them with its oldest version too.

const assert = require('node:assert/strict')
const { spawn, spawnSync } = require('node:child_process')
const { randomBytes, randomUUID } = require('node:crypto')
const { once } = require('node:events')
const { join } = require('node:path')
const { test } = require('node:test')
const { setTimeout } = require('node:timers/promises')
const { Server } = require('socket.io')
const { io } = require('socket.io-client')
const { Node } = require('../lib/index.js')
const { createAdapter } = require('../lib/socket.io.js')
const { findProgram, needs } = require('./browser.js')
const { TIMEOUT, tempDir, warningsOf } = require('./helpers.js')

/** Start a server that never gives up on another one because of its heartbeats. */
function serve(t, cluster = randomUUID(), options = {}, serverOptions = {}) {
  const adapter = createAdapter({ cluster, heartbeatTimeout: 3_600_000, ...options })
  const server = new Server(0, { adapter, ...serverOptions })
  t.after(() => server.close())
  return server
}

/** Start a server in another process, where `code` finds it as `io`. */
function serveElsewhere(t, options, code = '', program = process.execPath) {
  const start = `const { createAdapter } = require('../lib/socket.io.js')
    const adapter = createAdapter(${JSON.stringify(options)})
    const io = new (require('socket.io').Server)(0, { adapter });`
  const env = { ...process.env, DO_NOT_TRACK: '1' }
  const child = spawn(program, ['-e', start + code], { cwd: __dirname, env, stdio: 'inherit' })
  t.after(() => child.kill())
  return child
}

async function untilServers(server, count) {
  while ((await server.sockets.adapter.serverCount()) !== count) await setTimeout(10)
}

async function serveTwo(t, serverOptions) {
  const cluster = randomUUID()
  const both = [1, 2].map(() => serve(t, cluster, {}, serverOptions))
  for (const server of both) await untilServers(server, 2)
  return both
}

/** Returns both ends of a new connection. */
async function connect(t, server, name = '/') {
  const address = `http://localhost:${server.httpServer.address().port}${name}`
  const client = io(address, { transports: ['websocket'], forceNew: true })
  t.after(() => client.close())
  const [socket] = await once(server.of(name), 'connection')
  return { client, socket }
}

const next = (emitter, event) => new Promise((resolve) => emitter.once(event, resolve))

test('two servers share their rooms', async (t) => {
  const [one, other] = await serveTwo(t)
  const { client, socket } = await connect(t, other)
  one.in(socket.id).socketsJoin(['room', 'elsewhere'])
  one.in(socket.id).socketsLeave('elsewhere')
  one.to('elsewhere').emit('line', 'unseen')
  one.except('room').emit('line', 'unseen')
  one.local.emit('line', 'unseen')
  one.to('room').emit('line', [Buffer.of(1, 2), { secret: 1, toJSON: () => 'public' }])
  assert.deepEqual(await next(client, 'line'), [Buffer.of(1, 2), 'public'])
  one.emit('line', [new Number(3), { toJSON: (key) => key }, { toJSON: () => Buffer.of(1) }])
  assert.deepEqual(await next(client, 'line'), [3, '1', Buffer.of(1)])
  one.in('room').disconnectSockets()
  assert.equal(await next(client, 'disconnect'), 'io server disconnect')
})

const VALUES = [
  [undefined, null, true, -0, NaN, -Infinity, 0.1, 2 ** 53, 1n, -(2n ** 99n)],
  ['', '💀', '\ud83d'.padStart(300), '\ufeff'.padEnd(300)],
  [{ absent: undefined, constructor: 1, toJSON: 2 }, { ['__proto__']: Buffer.of(1) }],
  [{ ['\ud83d'.padStart(300)]: 1n }, JSON.parse('['.repeat(200) + ']'.repeat(200))],
  [Buffer.of(1), Uint8Array.of(1), Float64Array.of(1, 2).subarray(1), Uint8Array.of(1).buffer],
  [new DataView(Uint8Array.of(1, 2).buffer, 1)],
]

for (const runtime of ['node', 'bun']) {
  test(`values travel once and unchanged to ${runtime} and back`, needs(runtime), async (t) => {
    const cluster = randomUUID()
    const server = serve(t, cluster)
    const echo = `for (const event of ['value', 'end']) {
      io.on(event, (value) => io.serverSideEmit(event, value))
    }`
    serveElsewhere(t, { cluster }, echo, runtime === 'bun' ? findProgram('bun') : undefined)
    await untilServers(server, 2)
    const received = []
    server.on('value', (value) => received.push(value))
    for (const value of VALUES) server.serverSideEmit('value', value)
    server.serverSideEmit('end')
    await next(server, 'end')
    assert.deepEqual(received, VALUES)
  })
}

test('connectionStateRecovery gets a warning, and adds no argument', async (t) => {
  const warnings = await warningsOf(async () => {
    const [one, other] = await serveTwo(t, { connectionStateRecovery: {} })
    const { client } = await connect(t, other)
    one.emit('news', 1)
    assert.deepEqual(await once(client, 'news'), [1])
  })
  assert.match(warnings.join(), /remove the option connectionStateRecovery/)
})

test('a call has acted on the own clients when it returns', async (t) => {
  const server = serve(t)
  const { socket } = await connect(t, server)
  const sent = []
  socket.onAnyOutgoing((event) => sent.push(event))
  server.to('room').emit('early')
  server.socketsJoin('room')
  server.to('room').emit('inside')
  server.socketsLeave('room')
  server.to('room').emit('late')
  server.disconnectSockets()
  assert.deepEqual([sent, socket.connected], [['inside'], false])
})

const REQUESTS = {
  fetchSockets: (namespace) => namespace.timeout(TIMEOUT).fetchSockets(),
  emitWithAck: (namespace) => namespace.timeout(TIMEOUT).emitWithAck('ask'),
  serverSideEmitWithAck: (namespace) => namespace.serverSideEmitWithAck('ask'),
}

for (const [name, request] of Object.entries(REQUESTS)) {
  test(`${name} in a new namespace waits for the other server`, async (t) => {
    // Socket.IO never clears one timer of an acknowledgement, which would keep this process.
    // Its limit for the answers of servers is fixed, and a busy machine could exceed it.
    const setTimer = globalThis.setTimeout
    t.mock.method(globalThis, 'setTimeout', (work, delay, ...rest) =>
      setTimer(work, delay === 5000 ? TIMEOUT : delay, ...rest).unref(),
    )
    const [one, other] = await serveTwo(t)
    const { client } = await connect(t, other, '/doc')
    for (const end of [client, other.of('/doc')]) end.on('ask', (answer) => answer('here'))
    other.serverSideEmit('opened')
    await next(one, 'opened')
    assert.equal((await request(one.of('/doc'))).length, 1)
    assert.deepEqual(await request(one.of('/only-here')), [])
  })
}

test('the first request of a server waits for its node', async (t) => {
  const { waitReady } = Node.prototype
  // A busy machine could exceed the adapter's timeout.
  t.mock.method(Node.prototype, 'waitReady', function () {
    return waitReady.call(this)
  })
  const cluster = randomUUID()
  const first = serve(t, cluster)
  await Promise.all([connect(t, first), untilServers(first, 1)])
  assert.equal((await REQUESTS.fetchSockets(serve(t, cluster))).length, 1)
})

for (const [loadsFor, waits] of [
  [0, 1],
  [3, 4],
  [99, 10],
]) {
  test(`a request waits ${waits} times for a node that loads during ${loadsFor}`, async (t) => {
    const { mock } = t.mock.method(Node.prototype, 'waitReady', () => Promise.reject(new Error()))
    t.mock.method(Node.prototype, 'stats', () => ({ loading: +(mock.callCount() <= loadsFor) }))
    await REQUESTS.fetchSockets(serve(t))
    assert.equal(mock.callCount(), waits)
  })
}

const ENDS = { exits: 'process.exit()', 'is killed': 'process.kill(process.pid, "SIGKILL")' }

for (const [name, end] of Object.entries(ENDS)) {
  test(`a request does not wait for a server that ${name}`, async (t) => {
    const cluster = randomUUID()
    const server = serve(t, cluster)
    serveElsewhere(t, { cluster }, `io.on('end', () => ${end})`)
    await untilServers(server, 2)
    server.serverSideEmit('end')
    assert.deepEqual(await REQUESTS.fetchSockets(server), [])
    assert.equal(await server.sockets.adapter.serverCount(), 1)
  })
}

test('the state file of a killed server names no server', async (t) => {
  const [cluster, options] = [randomUUID(), { id: 'a', path: join(tempDir(t), 'state') }]
  const code = `io.of('/doc'); ${ENDS['is killed']}`
  await once(serveElsewhere(t, { cluster, ...options }, code), 'exit')
  const [server, restarted] = [serve(t, cluster), serve(t, cluster, options)]
  await untilServers(server, 2)
  assert.equal(await server.of('/doc').adapter.serverCount(), 1)
  await restarted.close()
})

test('an answer and an event can be larger than a value', async (t) => {
  const [one, other] = await serveTwo(t)
  const { client, socket } = await connect(t, other)
  socket.data = randomBytes(1_500_000)
  const [{ data }] = await REQUESTS.fetchSockets(one)
  assert.ok(data.equals(socket.data))
  one.emit('large', data)
  assert.ok(data.equals(await next(client, 'large')))
})

test('the parts of two messages do not mix after a gap', () => {
  const { Joiner, split } = require('../lib/socket.io-codec.js')
  const [joiner, bytes] = [new Joiner(), randomBytes(20_000)]
  const [first, last] = split(bytes)
  joiner.add('a', split(randomBytes(20_000))[0])
  joiner.forget('a')
  const results = [last, first, last].map((part) => joiner.add('a', part))
  assert.deepEqual(results, [undefined, undefined, bytes])
})

test('an older socket.io-adapter fails at the import', () => {
  const code = `const { Adapter } = require('socket.io-adapter')
    require.cache[require.resolve('socket.io-adapter')].exports = { Adapter }
    require('../lib/socket.io.js')`
  const { stderr } = spawnSync(process.execPath, ['-e', code], { cwd: __dirname })
  const oldest = require('../package.json').peerDependencies['socket.io-adapter'].slice(1)
  assert.ok(stderr.includes(`needs socket.io-adapter ${oldest} or later`), String(stderr))
})
