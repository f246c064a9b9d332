'use strict'
// Tests that gossip streams behave like standard Node.js streams, and that a peer cannot crash the
// process.

const assert = require('node:assert/strict')
const { once } = require('node:events')
const { createServer } = require('node:net')
const { Duplex, Transform } = require('node:stream')
const { finished, pipeline } = require('node:stream/promises')
const { test } = require('node:test')
const { Host } = require('../lib/index.js')
const { listen, run, until } = require('./helpers.js')

/** Start a server that answers for `host`. Returns a function that connects to it. */
function serve(t, host, onError = () => {}) {
  const server = createServer((socket) => pipeline(socket, host.exchange(), socket).catch(onError))
  return listen(t, server)
}

test('both ends are Node.js streams', () => {
  const host = new Host()
  assert.ok(host.exchange() instanceof Transform)
  assert.ok(host.createStream() instanceof Duplex)
})

test('a pipeline ends when the round is complete, and the hosts are in sync', async (t) => {
  const [p, q] = [new Host(), new Host()]
  const big = 'x'.repeat(1_000_000)
  for (const host of [p, q]) host.set('key', big)
  const socket = (await serve(t, q))()
  const stream = p.createStream({ mode: 'push-pull' })
  await pipeline(socket, stream, socket)
  assert.ok(stream.finished)
  assert.equal(stream.rounds, 1)
  assert.equal(p.get('key', { participant: q.id }), big)
  assert.equal(q.get('key', { participant: p.id }), big)
})

test('a responder closes when the initiator has gone', async () => {
  const exchange = new Host().exchange()
  const stream = new Host().createStream()
  stream.pipe(exchange).pipe(stream)
  await Promise.all([once(exchange, 'close'), once(stream, 'close')])
})

test('a stream can be destroyed in the middle of a round', async (t) => {
  const [p, q] = [new Host(), new Host()]
  for (let key = 0; key < 20; key += 1) q.set(key, 'x'.repeat(1_000_000))
  const socket = (await serve(t, q))()
  const stream = p.createStream()
  const result = pipeline(socket, stream, socket)
  socket.once('data', () => stream.destroy())
  await assert.rejects(result, { code: 'ERR_STREAM_PREMATURE_CLOSE' })
  assert.ok(!stream.finished)
})

test('a signal destroys both kinds of streams', async () => {
  for (const make of ['createStream', 'exchange']) {
    const abort = new AbortController()
    const stream = new Host()[make]({ signal: abort.signal })
    const failed = once(stream, 'error')
    abort.abort()
    assert.equal((await failed)[0].name, 'AbortError')
    assert.ok(stream.destroyed)

    const late = new Host()[make]({ signal: abort.signal })
    assert.equal((await once(late, 'error'))[0].name, 'AbortError')
  }
})

test('garbage on a socket fails only the stream of that connection', async (t) => {
  const [p, q] = [new Host(), new Host()]
  const errors = []
  const connect = await serve(t, q, ({ code }) => errors.push(code))
  const socket = connect()
  const stream = p.createStream({ end: false })
  socket.pipe(stream).pipe(socket)

  for (const garbage of [Buffer.alloc(100_000, 0xff), Buffer.alloc(100)]) {
    const other = connect()
    other.write(garbage)
    await finished(other.resume()).catch(() => {})
  }
  await until(() => errors.length === 2)
  assert.deepEqual(errors, Array(2).fill('ERR_PLASMID_MALFORMED'))

  q.set('key', 'value')
  stream.gossip()
  while (stream.rounds === 0) await once(socket, 'data')
  assert.equal(p.get('key', { participant: q.id }), 'value')
})

test('a connection that ends before its round is complete is an error', async (t) => {
  const server = createServer((socket) => socket.end())
  const connect = await listen(t, server)
  const socket = connect()
  await assert.rejects(pipeline(socket, new Host().createStream(), socket), {
    code: 'ERR_STREAM_PREMATURE_CLOSE',
  })
})

test('a paused reader costs no memory, and gets everything later', async (t) => {
  const growth = await run(async (plasmid) => {
    const { connect, createServer } = require('node:net')
    const { once } = require('node:events')
    const { setTimeout: sleep } = require('node:timers/promises')
    const small = new plasmid.Host('small')
    const large = new plasmid.Host('large')
    for (let key = 0; key < 50; key += 1) {
      small.set(key, 'x'.repeat(100_000))
      large.set(key, 'x'.repeat(1_000_000))
    }

    /** Run a round with `host`, but read none of its answers until `wait` has resolved. */
    async function connectTo(host, wait) {
      const server = createServer((socket) => socket.pipe(host.exchange()).pipe(socket))
      const accepted = once(server.listen(0, '127.0.0.1'), 'connection')
      await once(server, 'listening')
      const socket = connect(server.address().port, '127.0.0.1')
      const reader = new plasmid.Host()
      const stream = reader.createStream()
      stream.pipe(socket)
      const [peer] = await accepted
      await wait(peer)
      socket.pipe(stream)
      await once(stream, 'close')
      server.close()
      if (reader.maxVersion(host.id) !== 50) throw new Error('updates are missing')
    }

    await connectTo(small, () => {})
    await connectTo(large, async (peer) => {
      const before = process.memoryUsage.rss()
      // Wait until the responder stops writing.
      for (let written = -1; written < peer.bytesWritten || written === 0; await sleep(100)) {
        written = peer.bytesWritten
      }
      console.log(process.memoryUsage.rss() - before)
    })
  })
  t.diagnostic(`resident memory has grown by ${growth} bytes`)
  assert.ok(Number.parseInt(growth) < 8 * 1024 * 1024, `${growth} bytes`)
})

test('a stream buffers only one chunk for a reader that does not read', async () => {
  const host = new Host()
  host.set('key', 'x'.repeat(1_000_000))
  const exchange = new Host().createStream().pipe(host.exchange({ highWaterMark: 1024 }))
  await once(exchange, 'readable')
  assert.equal(exchange.readableLength, 65_536)
})

test('a destroyed stream frees its message without the garbage collector', async () => {
  const growth = await run((plasmid) => {
    const host = new plasmid.Host()
    host.set('key', 'x'.repeat(1_000_000))
    const syn = new plasmid.Host().createStream().read()
    const before = process.memoryUsage.rss()
    // If they were not freed, the 400 unread answers would use 100 MB.
    for (let time = 0; time < 400; time += 1) {
      const exchange = host.exchange()
      exchange.write(syn)
      exchange.destroy()
    }
    console.log(process.memoryUsage.rss() - before)
  })
  assert.ok(Number.parseInt(growth) < 20_000_000, `${growth} bytes`)
})

test('a listener for data can call its stream again', async () => {
  const [p, q] = [new Host(), new Host()]
  p.set('key', 'x'.repeat(400_000))
  const stream = p.createStream({ end: false, mode: 'push-pull' })
  let calls = 0
  stream.on('data', () => {
    if (calls++ < 5) stream.gossip()
    stream.read()
  })
  stream.pipe(q.exchange()).pipe(stream)
  await new Promise(setImmediate)
  stream.gossip()
  await until(() => stream.rounds >= 2)
  assert.equal(q.get('key', { participant: p.id }), p.get('key'))
})

test('gossip destroys the stream of a closed host, and then does nothing', async () => {
  const host = new Host()
  const stream = host.createStream({ end: false })
  stream.read()
  host.close()
  stream.gossip()
  assert.equal((await once(stream, 'error'))[0].code, 'ERR_PLASMID_CLOSED')
  stream.gossip()
  assert.equal(stream.rounds, 0)
})

test('a round ends on sockets that can stay half open', async (t) => {
  const server = createServer({ allowHalfOpen: true })
  const socket = (await listen(t, server))({ allowHalfOpen: true })
  const [peer] = await once(server, 'connection')
  await Promise.all([
    pipeline(peer, new Host().exchange(), peer),
    pipeline(socket, new Host().createStream(), socket),
  ])
})

test('a round runs over web streams', async () => {
  const [p, q] = [new Host(), new Host()]
  q.set('key', 'x'.repeat(400_000))
  const stream = p.createStream()
  const { readable, writable } = Duplex.toWeb(stream)
  // In Node.js 20 and 22, this promise stays pending: `toWeb` does not pass on a half close.
  readable.pipeThrough(Duplex.toWeb(q.exchange())).pipeTo(writable)
  await once(stream, 'end')
  assert.equal(p.get('key', { participant: q.id }), q.get('key'))
})

test('an exception in a data listener does not destroy the stream', async () => {
  const stream = new Host().createStream({ end: false }).on('data', () => assert.fail('a bug'))
  await new Promise(setImmediate)
  assert.throws(() => stream.gossip(), /a bug/)
  assert.ok(!stream.destroyed)
})

test('a read-only exchange gives its state, and takes nothing', async () => {
  for (const readOnly of [true, false]) {
    const [host, peer] = [new Host('host'), new Host('peer')]
    host.set('key', 1)
    peer.set('own', 1)
    peer.shared.set('intruder', 1)
    const stream = peer.createStream({ mode: 'push-pull' })
    await pipeline(stream, host.exchange({ readOnly }), stream)
    assert.equal(peer.get('key', { participant: 'host' }), '1')
    assert.deepEqual(host.participants(), readOnly ? ['host'] : ['host', 'peer'])
    assert.equal(host.shared.size, readOnly ? 0 : 1)
  }
  assert.throws(() => new Host().exchange({ readOnly: 'yes' }), /readOnly must be a boolean/)
})
