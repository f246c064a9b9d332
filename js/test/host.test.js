'use strict'
// Tests of the JavaScript-specific parts of `Host`: encodings, errors, batches and promises.
// `recordings.test.js` covers the behaviour that all languages share.

const assert = require('node:assert/strict')
const { join } = require('node:path')
const { test } = require('node:test')
const { getSystemErrorName, inspect } = require('node:util')
const plasmid = require('../lib/index.js')
const { clusterName, gossip, tempDir } = require('./helpers.js')

const { DurableState, Host } = plasmid
const BYTES = Buffer.from([0xff, 0x00])

test('a value is a string if it is UTF-8, and otherwise a buffer', () => {
  const host = new Host('ü')
  host.set('text', 'größe\0')
  host.set(BYTES, BYTES)
  host.set(17, 18n)
  assert.equal(host.id, 'ü')
  assert.deepEqual(host.entries(), [
    ['17', '18'],
    ['text', 'größe\0'],
    ['\udcff\0', BYTES],
  ])
  assert.deepEqual(host.get('text', { encoding: 'buffer' }), Buffer.from('größe\0'))
  assert.equal(host.get('17', { encoding: 'json' }), 18)
  assert.equal(host.get('missing'), undefined)
})

test('ids and keys with invalid UTF-8 round-trip as strings', () => {
  const name = Buffer.concat([Buffer.from('💀ü'), Buffer.of(0x80, 0xf0, 0x9f)])
  const [host, peer] = [new Host(), new Host(name)]
  peer.set(name, 'value')
  gossip(host, peer)
  const { participant, key } = host.readChanges().changes.find(({ kind }) => kind === 'set')
  assert.equal(key, '💀ü\udc80\udcf0\udc9f')
  assert.equal(host.get(key, { participant }), 'value')
  assert.equal(host.getFromAll(key).get(peer.id), 'value')
  assert.throws(() => host.set('\ud800', 'x'), /lone surrogate/)
})

test('console.log shows the id of a host', () => {
  assert.equal(inspect(new Host('web-1')), "Host 'web-1'")
})

for (const encoding of ['buffer', 'bytes']) {
  test(`with the encoding ${encoding}, everything is a buffer`, () => {
    const host = new Host('id', { encoding })
    host.set('key', 'value')
    assert.deepEqual(host.id, Buffer.from('id'))
    assert.deepEqual(host.entries(), [[Buffer.from('key'), Buffer.from('value')]])
    assert.deepEqual(host.get('key'), Buffer.from('value'))
    assert.equal(host.get('key', { encoding: 'utf8' }), 'value')
    assert.deepEqual(Host.restore(host.snapshot()).get('key', { encoding }), Buffer.from('value'))
  })
}

test('with the encoding json, values round-trip', () => {
  const host = new Host('id', { encoding: 'json' })
  const values = { object: { a: [1, null] }, text: '17', number: 1.5, none: null, flag: true }
  for (const [key, value] of Object.entries(values)) host.set(key, value)
  host.shared.set('shared', values)
  assert.deepEqual(Object.fromEntries(host.entries()), values)
  assert.deepEqual([...host.shared], [['shared', values]])
  assert.deepEqual(host.getFromAll('object').get('id'), values.object)
})

const ARGUMENT_CODES = /^ERR_(INVALID_ARG_TYPE|OUT_OF_RANGE)$/

/** Maps each expected error message to an invalid call that causes it. */
const mistakes = {
  'an id or a key must be a string, a Uint8Array or a number, not object': (host) => host.get({}),
  'an id or a key must be a string, a Uint8Array or a number, not null': () => new Host(null),
  'undefined cannot be a value: to delete a key, call delete(key)': (host) => host.set('a'),
  "an array cannot be a value: use the encoding 'json' for booleans and objects": (host) =>
    host.set('a', []),
  'ttl must be a number, not string': (host) => host.set('a', 'x', { ttl: '1' }),
  'ttl must be a non-negative integer, not -1': (host) => host.set('a', 'x', { ttl: -1 }),
  'budget must be a non-negative integer, not 1.5': (host) => host.initiate(1.5),
  'message must be a Uint8Array, not string': (host) => host.receive('text'),
  'cursor must be a Uint8Array, not string': (host) => host.readChanges({ cursor: 'text' }),
  'snapshot must be a Uint8Array, not undefined': () => Host.restore(),
  'end must be a boolean, not string': (host) => host.exchange({ end: 'no' }),
  "mode must be 'pull' or 'push-pull', not 'push'": (host) => host.createStream({ mode: 'push' }),
  "status must be 'present' or 'left' or 'evicted', not 'gone'": (host) =>
    host.participants('gone'),
  'secrets must be an array of strings, not string': (host) => host.setSecrets('secret'),
  'an item of secrets must be a string, not undefined': () => new Host(1, { secrets: [undefined] }),
  "encoding must be 'utf8', 'buffer' or 'json', not latin1": () =>
    new Host(1, { encoding: 'latin1' }),
  "ordering must be 'depth' or 'breadth', not 'random'": () => new Host(1, { ordering: 'random' }),
  'compression must be true or false': () => new Host(1, { compression: [] }),
  'keyBytes must be a non-negative integer': () => new Host(1, { keyBytes: '100' }),
  'evictAfter must be a non-negative integer': () => new Host(1, { evictAfter: -1 }),
  'options must be an object, not string': (host) => host.get('a', 'participant'),
  'message must be a Uint8Array, not ArrayBuffer': (host) => host.receive(new ArrayBuffer(1)),
  'options must be an object, not Buffer': (host) => host.get('a', BYTES),
  'options must be an object, not number': (host) => host.set('a', 'x', 5000),
  'options must be an object, not string: pass { prefix: "a" }': (host) => host.changes('a'),
  'options must be an object, not null': () => new Host(1, null),
  'signal must be an AbortSignal, not object': (host) =>
    host.changes({ signal: new AbortController() }),
  'unknown option "secret": did you mean secrets?': () => new Host(1, { secret: 'x' }),
  // If the next three were accepted, the host would silently run without a file.
  'path must be a string, not undefined': () => new DurableState(),
  'a host has no option path: pass state: new DurableState(path)': () =>
    new Host(1, { path: 'file' }),
  'state must be a LocalState or a DurableState, not string': () => new Host(1, { state: 'file' }),
  'the argument of batch must be a function, not undefined': (host) => host.batch(),
  'the function for a batch cannot be async: wait before the batch': (host) =>
    host.batch(async (batch) => batch.set('a', 'x')),
}

for (const [message, call] of Object.entries(mistakes)) {
  test(`a wrong argument is an error: ${message}`, () => {
    const host = new Host(1)
    assert.throws(() => call(host), { name: /^(Type|Range)Error$/, code: ARGUMENT_CODES, message })
    assert.equal(host.maxVersion(), 0)
  })
}

test('an error has a code, and names the exceeded limit', () => {
  const host = new Host(1, { keyBytes: 10 })
  assert.throws(
    () => host.set('a long key', 'x') && host.set('a longer key', 'x'),
    (error) => {
      assert.ok(error instanceof plasmid.PlasmidError && error instanceof Error)
      assert.deepEqual(
        { ...error },
        { name: 'PlasmidError', code: 'ERR_PLASMID_LIMIT', limit: 'keyBytes', max: 10 },
      )
      assert.equal(
        error.message,
        'keyBytes is 12, the limit is 10: use a shorter key, or raise the limit on all hosts',
      )
      return true
    },
  )
  assert.throws(() => host.receive(Buffer.alloc(9)), { code: 'ERR_PLASMID_MALFORMED' })
  const state = new DurableState(__dirname)
  const isDirectory = ({ errno }) => getSystemErrorName(errno) === 'EISDIR'
  assert.throws(() => new Host(1, { state }), isDirectory)
  assert.equal(host.maxVersion(), 1)
})

test('a batch whose function throws writes nothing', () => {
  const host = new Host(1)
  host.set('old', 'x')
  const fail = () =>
    host.batch((batch) => {
      batch.set('a', '1').delete('old')
      throw new Error('changed my mind')
    })
  assert.throws(fail, { message: 'changed my mind' })
  assert.deepEqual(host.entries(), [['old', 'x']])
})

test('a batch copies buffers, and refuses a write that comes too late', () => {
  const host = new Host(1)
  const buffer = Buffer.alloc(1)
  let kept
  host.batch((batch) => (kept = batch.set('a', buffer.fill('1')).set('b', buffer.fill('2'))))
  assert.deepEqual(Object.fromEntries(host.entries()), { a: '1', b: '2' })
  assert.throws(() => kept.set('c', '3'), /after its function has returned/)
})

test('the addon never gets memory that another thread can change', (t) => {
  const { native } = require('../lib/native.js')
  const spies = ['set', 'receive', 'endReceive'].map((name) => t.mock.method(native, name).mock)
  const share = (bytes) => Buffer.from(new SharedArrayBuffer(bytes.length)).fill(bytes)
  const host = new Host(1)
  host.set(share(BYTES), share(BYTES))
  host.receive(share(new Host().initiate()))
  host.exchange().write(share(new Host().createStream().read()))
  const given = spies.flatMap(({ calls }) => calls[0].arguments).filter(Buffer.isBuffer)
  assert.deepEqual(
    given.map(({ buffer }) => buffer.constructor),
    Array(4).fill(ArrayBuffer),
  )
})

test('promises write to a file, and the writes survive a reopen', async (t) => {
  const path = join(tempDir(t), 'state')
  const open = () => new Host('id', { state: new DurableState(path) })
  const host = open()
  assert.throws(open, { code: 'ERR_PLASMID_IN_USE' })
  const writes = Array.from({ length: 100 }, (_, key) => host.promises.set(key, key))
  assert.equal(Math.max(...(await Promise.all(writes))), 100)
  await host.promises.delete(0)
  await host.promises.batch((batch) => batch.delete(1).delete(2))
  await host.promises.shared.set('flag', 'on')
  await host.promises.shared.delete('none')
  await host.promises.tick(1000)
  await host.promises.set('short', 'x', { ttl: 1000 })
  await host.promises.tick(2000)
  await assert.rejects(host.promises.set('', 'x'), { code: 'ERR_PLASMID_LIMIT' })
  await assert.rejects(host.promises.set('a'), { code: 'ERR_INVALID_ARG_TYPE' })
  await host.promises.close()
  await assert.rejects(host.promises.set('a', 'x'), { code: 'ERR_PLASMID_CLOSED' })
  assert.throws(() => host.set('a', 'x'), { code: 'ERR_PLASMID_CLOSED' })

  const next = open()
  assert.equal(next.entries().length, 97)
  assert.deepEqual(next.entries(), host.entries())
  assert.equal(next.shared.get('flag'), 'on')
  next.close()
})

test('restore takes an encoding', () => {
  const host = Host.restore(new Host('a').snapshot(), { encoding: 'json' })
  assert.ok(host instanceof Host)
  assert.equal(host.id, 'a')
  assert.equal(host.set('key', { json: true }), 1)
})

test('the shared map reads like a map, and its versions are bigints', () => {
  const { shared } = new Host('a')
  assert.equal(typeof shared.set('flag', 'on'), 'bigint')
  shared.set('other', 'x')
  assert.deepEqual(shared.get('flag', { encoding: 'buffer' }), Buffer.from('on'))
  assert.deepEqual(shared.entries(), [
    ['flag', 'on'],
    ['other', 'x'],
  ])
  assert.deepEqual(shared.keys(), ['flag', 'other'])
  assert.deepEqual(shared.values(), ['on', 'x'])
  assert.equal(typeof shared.delete('flag'), 'bigint')
  assert.equal(shared.delete('flag'), undefined)
  assert.ok(!shared.has('flag') && shared.has('other'))
})

test('promises write in call order, and a failed write does not affect the rest', async (t) => {
  const state = new DurableState(join(tempDir(t), 'state'))
  const host = new Host('id', { state, autoCompact: false })
  const versions = Array.from({ length: 2000 }, (_, at) => at + 1)
  const refused = assert.rejects(host.promises.set('', 'x'), { code: 'ERR_PLASMID_LIMIT' })
  const writes = versions.map((version) => host.promises.set('key', version))
  assert.deepEqual(await Promise.all(writes), versions)
  assert.equal(host.get('key'), '2000')
  await refused
  host.close()
})

test('close waits for the writes of pending promises', async (t) => {
  for (const open of [
    (path) => new Host('id', { state: new DurableState(path) }),
    (path) => new plasmid.Node(clusterName('pending'), { path }),
  ]) {
    for (const close of ['close', Symbol.asyncDispose]) {
      const path = join(tempDir(t), 'state')
      const host = open(path)
      const writes = Array.from({ length: 100 }, (_, key) => host.promises.set(key, 'x'))
      await host[close]()
      const next = open(path)
      assert.equal(next.entries().length, 100)
      await Promise.all([...writes, next.close()])
    }
  }
})

test('a synchronous call does not overtake a pending promise', async () => {
  for (let time = 0; time < 20; time += 1) {
    const host = new Host()
    const written = host.promises.set('key', 'old')
    host.set('key', 'new')
    await Promise.all([written, host.promises.tick(), host.close()])
    assert.equal(host.get('key'), 'new')
    await assert.rejects(host.promises.tick(), { code: 'ERR_PLASMID_CLOSED' })
  }
})

test('waitSeen succeeds if the host is closed after the peer has the version', async () => {
  const [host, peer] = [new Host(), new Host()]
  const version = host.set('key', 'value')
  const seen = host.waitSeen({ version })
  while (host.ackedBy(version) === 0) gossip(host, peer)
  host.close()
  await seen
})

test('repeated waits without any time let the event loop run', async () => {
  const [host, peer] = [new Host(), new Host()]
  const version = host.set('key', 'value')
  setImmediate(() => {
    while (host.ackedBy(version) === 0) gossip(host, peer)
  })
  await host.waitSeen({ version, timeout: 0 }).catch(() => {})
  await host.waitSeen({ version, timeout: 0 })
  assert.equal(peer.get('key', { participant: host.id }), 'value')
})

test('a shared key tells its remaining TTL', () => {
  const host = new Host('a')
  host.tick(1000)
  host.shared.set('short', 'v', { ttl: 100 })
  host.shared.set('long', 'v', { ttl: 5000 })
  host.shared.set('permanent', 'v')
  host.tick(2000)
  const ttls = ['long', 'short', 'permanent', 'absent'].map((key) => host.shared.ttl(key))
  assert.deepEqual(ttls, [4000, undefined, undefined, undefined])
})

test('a key with a TTL beyond the limit is refused', () => {
  const host = new Host('a', { ttlKeys: 1 })
  host.shared.set('first', '', { ttl: 60_000 })
  assert.throws(() => host.shared.set('second', '', { ttl: 60_000 }), /ttlKeys is 2/)
  assert.equal(host.shared.dropped, 0)
})

test('onWarning must be a function, also for a restored host', async () => {
  assert.throws(() => new Host('a', { onWarning: true }), /onWarning must be a function/)
  const warnings = []
  const options = { seed: 1, onWarning: (text) => warnings.push(text) }
  const host = Host.restore(new Host('a').snapshot(), options)
  await host.promises.shared.set('k', 'v')
  await host.promises.tick()
  assert.match(warnings.join(), /before its first tick/)
})

test('close passes the last warnings on before it returns', () => {
  const warnings = []
  const host = new Host('a', { seed: 1, onWarning: (text) => warnings.push(text) })
  host.shared.set('k', 'v', { ttl: 1000 })
  host.close()
  assert.match(warnings.join(), /tick/)
})
