'use strict'
// Compatibility with plasmid 0.0.0: the examples from its README, and its calls.
// tests/transcripts/README.md lists the transcripts for its rules of gossip.

const assert = require('node:assert/strict')
const { once } = require('node:events')
const { createServer } = require('node:net')
const { test } = require('node:test')
const tls = require('node:tls')
const plasmid = require('../lib/index.js')
const { listen, until } = require('./helpers.js')

/** TLS options with a pre-shared key, so that the test needs no certificate. */
const TLS = {
  ciphers: 'PSK',
  maxVersion: 'TLSv1.2',
  pskCallback: (hint) => (typeof hint === 'string' ? Buffer.alloc(32, 7) : PSK),
  checkServerIdentity: () => undefined,
}
const PSK = { psk: Buffer.alloc(32, 7), identity: 'test' }

/** Each transport returns a function that connects an initiator's stream to the host `q`. */
const transports = {
  'a pipe': async (t, q) => (ps) => ps.pipe(q.exchange()).pipe(ps),
  TCP: async (t, q) => {
    const server = createServer((socket) => socket.pipe(q.exchange()).pipe(socket))
    const connect = await listen(t, server)
    return (ps) => ps.pipe(connect()).pipe(ps)
  },
  TLS: async (t, q) => {
    const server = tls.createServer(TLS, (socket) => socket.pipe(q.exchange()).pipe(socket))
    const connect = await listen(t, server, tls.connect)
    return (ps) => ps.pipe(connect(TLS)).pipe(ps)
  },
}

for (const [name, open] of Object.entries(transports)) {
  test(`the examples of the original README run over ${name}`, async (t) => {
    var p = new plasmid.Host(1)
    p.set('key', 'value')
    assert.equal(p.get('key'), 'value')

    var p = new plasmid.Host()
    var q = new plasmid.Host()
    q.set('key', 'of q')
    const connect = await open(t, q)

    var ps = p.createStream()
    connect(ps)
    await once(ps, 'close')
    assert.equal(p.get('key', { participant: q.id }), 'of q')

    var ps = p.createStream({ end: false })
    connect(ps)
    for (const value of ['second', 'third']) {
      q.set('key', value)
      ps.gossip()
      await until(() => p.get('key', { participant: q.id }) === value)
    }
    ps.end()

    var p = new plasmid.Host(1, {
      state: new plasmid.State({ history: false }),
    })
    p.set('key', 'old')
    p.set('key', 'new')
    assert.deepEqual(p.history('key'), [{ version: 2, key: 'key', value: 'new' }])
  })
}
