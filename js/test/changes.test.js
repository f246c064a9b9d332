'use strict'
// Tests of the change feed, through iterators and through `change` events.

const assert = require('node:assert/strict')
const { once } = require('node:events')
const { fstatSync } = require('node:fs')
const { test } = require('node:test')
const { setImmediate: nextTurn } = require('node:timers/promises')
const { Host } = require('../lib/index.js')
const { gossip, run } = require('./helpers.js')

/** A host with the keys k0, k1 and so on. */
function hostWith(keys) {
  const host = new Host('id')
  for (let key = 0; key < keys; key += 1) host.set(`k${key}`, key)
  return host
}

test('a loop yields the full state, then new changes, and ends on close', async () => {
  const host = hostWith(200)
  const seen = []
  for await (const { kind, key } of host.changes()) {
    seen.push(key ?? kind)
    if (key === 'k199') host.delete('k0')
    if (kind === 'delete') host.close()
  }
  const keys = Array.from({ length: 200 }, (_, key) => `k${key}`)
  assert.deepEqual(seen, ['join', ...keys, 'k0'])
})

test('a loop continues from the cursor of an earlier one', async () => {
  const host = hostWith(200)
  const changes = host.changes()
  const seen = new Set()
  for await (const { key } of changes) {
    seen.add(key)
    if (key === 'k99') break
  }
  host.set('last', 'x')
  for await (const { key } of host.changes({ cursor: changes.cursor })) {
    assert.notEqual(key, 'k0', 'the loop has started from the beginning')
    seen.add(key)
    if (key === 'last') break
  }
  // 201 keys, plus `undefined` for the host's own `join` change.
  assert.equal(seen.size, 202)
})

test('the cursor of a waiting loop follows the changes of other keys', async () => {
  const host = hostWith(1)
  const changes = host.changes({ cursor: host.readChanges().cursor, prefix: 'room/' })
  const next = changes.next()
  await new Promise(setImmediate)
  for (let key = 0; key < 100_000; key += 1) host.shared.set(`other/${key % 1000}`, 'x')
  await changes.return()
  await next
  assert.deepEqual(host.readChanges({ cursor: changes.cursor }).changes, [])
})

test('a loop can select keys and participants', async () => {
  const host = hostWith(20)
  const keys = []
  for await (const { key } of host.changes({ prefix: 'k1', participant: 'id' })) {
    if (key) keys.push(key)
    if (key === 'k19') break
  }
  assert.equal(keys.length, 11)
  host.close()
  for await (const change of host.changes({ participant: 'other' })) assert.fail(change)
})

test('a slow reader gets the newest values only', async () => {
  const host = hostWith(1)
  const changes = host.changes({ cursor: host.readChanges().cursor })
  const first = changes.next()
  for (let value = 0; value < 10_000; value += 1) host.set('key', value)
  assert.equal((await first).value.value, '9999')
  host.close()
  assert.ok((await changes.next()).done)
})

test('return and an abort signal both end a waiting loop', async () => {
  const host = hostWith(0)
  const { cursor } = host.readChanges()
  const changes = host.changes({ cursor })
  const next = changes.next()
  await changes.return()
  assert.deepEqual(await next, { done: true, value: undefined })

  const abort = new AbortController()
  const aborted = host.changes({ cursor, signal: abort.signal }).next()
  setImmediate(() => abort.abort())
  await assert.rejects(aborted, { name: 'AbortError' })
  await assert.rejects(host.changes({ signal: abort.signal }).next(), { name: 'AbortError' })
})

test('a signal ends a loop at once', async () => {
  const abort = new AbortController()
  const changes = hostWith(20).changes({ signal: abort.signal })
  await changes.next()
  abort.abort('enough')
  await assert.rejects(changes.next(), { name: 'AbortError', cause: 'enough' })
})

/** Count the open descriptors. The system gives out the lowest free ones. */
function openFiles() {
  let count = 0
  for (let descriptor = 0; descriptor < 1024; descriptor += 1) {
    try {
      fstatSync(descriptor)
      count += 1
    } catch (error) {
      assert.equal(error.code, 'EBADF')
    }
  }
  return count
}

test('loops and listeners open no files', async () => {
  const host = hostWith(1)
  const before = openFiles()
  for (let time = 0; time < 50; time += 1) {
    await host.changes().next()
    host.on('change', assert.fail).off('change', assert.fail)
  }
  assert.equal(openFiles(), before)
})

test('a listener gets only the changes made after it was added', async () => {
  const host = hostWith(1)
  setImmediate(() => host.set('a', 'x'))
  const [{ kind, participant, key, value, version, shared }] = await once(host, 'change')
  assert.deepEqual(
    { kind, participant, key, value, version, shared },
    { kind: 'set', participant: 'id', key: 'a', value: 'x', version: 2, shared: false },
  )

  host.set('nobody listens', 'x')
  host.removeAllListeners()
  setImmediate(() => host.shared.set('b', 'y'))
  const [change] = await once(host, 'change')
  assert.deepEqual([change.key, change.shared], ['b', true])
})

test('a listener that throws causes an uncaught exception and stays subscribed', async () => {
  const output = await run((plasmid) => {
    const host = new plasmid.Host()
    process.on('uncaughtException', ({ message }) => {
      console.log(message)
      if (message === 'a') host.set('b', 'x')
    })
    host.on('change', ({ key }) => {
      throw new Error(key)
    })
    host.set('a', 'x')
  })
  assert.equal(output, 'a\nb')
})

test('the first changes arrive although nothing else keeps the process running', async () => {
  const output = await run(async (plasmid) => {
    const host = new plasmid.Host()
    host.set('a', 'x')
    for await (const { key } of host.changes()) console.log(key ?? 'join')
  })
  assert.equal(output, 'join\na')
})

test('the last change arrives before the process ends', async () => {
  const output = await run((plasmid) => {
    const host = new plasmid.Host()
    host.on('change', ({ key }) => console.log(key))
    setTimeout(() => host.set('last', 'x'), 20)
  })
  assert.equal(output, 'last')
})

test('a once listener that adds itself again misses no change', async () => {
  const host = hostWith(1)
  const keys = []
  host.once('change', function listener({ key }) {
    keys.push(key)
    host.once('change', listener)
  })
  for (const key of 'abc') host.set(key, 'x')
  await nextTurn()
  assert.deepEqual(keys, ['a', 'b', 'c'])
})

test('every call that changes a host wakes its readers', async () => {
  const writes = (target) => [
    (host) => target(host).set('key', 'x'),
    (host) => target(host).set('key', 'x', { ttl: 1 }),
    (host) => target(host).delete('short'),
    (host) => target(host).batch((batch) => batch.set('key', 'x')),
    (host) => target(host).shared.set('flag', 'off'),
    (host) => target(host).shared.delete('flag'),
    (host) => target(host).tick(2000),
    (host) => target(host).close(),
  ]
  const renew = (host) => host.renew()
  for (const call of [
    ...writes((host) => host),
    ...writes((host) => host.promises),
    (host) => host.leave(),
    renew,
    (host) => host.evict('peer'),
    (host, peer) => gossip(host, peer),
    (host, peer, stream = host.createStream()) => stream.pipe(peer.exchange()).pipe(stream),
  ]) {
    const [host, peer] = ['host', 'peer'].map((id) => new Host(id, { generation: 1 }))
    host.tick(1000)
    host.set('short', 'x', { ttl: 1 })
    host.shared.set('flag', 'on')
    peer.set('old', 'x')
    gossip(host, peer)
    peer.set('new', 'x')
    if (call === renew) host.leave()

    const next = host.changes({ cursor: host.readChanges().cursor }).next()
    await nextTurn()
    await call(host, peer)
    assert.ok(await Promise.race([next, nextTurn(false)]), `no change after ${call}`)
  }
})
