'use strict'
// Options and secrets as people type them.

const assert = require('node:assert/strict')
const { test } = require('node:test')
const { setImmediate: nextTurn } = require('node:timers/promises')
const { Host, LocalState, Node } = require('../lib/index.js')
const { clusterName, gossip } = require('./helpers.js')

// Remove the default listener, which prints warnings to stderr.
process.removeAllListeners('warning')

/** Return the messages of the warnings that `work` causes. */
async function warningsOf(work) {
  const messages = []
  const listener = ({ name, message }) => name === 'PlasmidWarning' && messages.push(message)
  process.on('warning', listener)
  await work()
  await nextTurn()
  process.off('warning', listener)
  return messages
}

const useNode = (options) => new Node(clusterName('input'), { listen: '', ...options }).close()

test('an unknown option gets one warning, and the call works', async () => {
  const host = new Host('a')
  for (const [work, name, advice] of [
    [() => host.set('a', 1, { ttlMs: 5 }), 'ttlMs', ': did you mean ttl?'],
    [() => host.shared.set('a', 1, { TTL: 5 }), 'TTL', ': did you mean ttl?'],
    [() => host.promises.set('b', 1, { timeout: 5 }), 'timeout', ''],
    [() => host.get('a', { id: 'b' }), 'id', ''],
    [() => host.readChanges({ from: 0 }), 'from', ''],
    [() => new Host('b', { seeds: [] }), 'seeds', ''],
    [() => new LocalState({ relaxed: true }), 'relaxed', ''],
    [() => useNode({ cluster: 'shop' }), 'cluster', ''],
    [
      () => useNode({ port: 9000 }),
      'port',
      ": a node takes its address as listen: '10.0.0.7:9000'",
    ],
  ]) {
    assert.deepEqual(await warningsOf(work), [`the unknown option "${name}" is ignored${advice}`])
    assert.deepEqual(await warningsOf(work), [])
  }
  assert.deepEqual([host.get('a'), host.shared.get('a')], ['1', '1'])
})

test('known options get no warning', async () => {
  const common = { encoding: 'json', secrets: [], history: false, evictAfter: 0, key_bytes: 99 }
  const warnings = await warningsOf(async () => {
    const host = new Host('a', { ...common, state: new LocalState(), unset: undefined })
    host.set('a', 1, { ttl: 5 })
    host.get('a', { participant: 'a', encoding: 'utf8' })
    host.readChanges({ prefix: 'a', limit: 1 })
    host.createStream({ end: false, mode: 'push-pull', push: true, highWaterMark: 1 }).destroy()
    const seen = host.waitSeen({ version: 1, peers: 1, timeout: 0 })
    await assert.rejects(seen, { code: 'ERR_PLASMID_TIMED_OUT' })
    await useNode({ ...common, tombstoneAgeMs: 0, seed: 7 })
  })
  assert.deepEqual(warnings, [])
})

test('an address as seed points to seeds', () => {
  assert.throws(() => useNode({ seed: '127.0.0.1' }), { name: 'RangeError', message: /pass seeds/ })
})

test('a secret can be base64, and an invalid one gets its cause', () => {
  const bytes = Buffer.alloc(32, 0xfb)
  const [a, b] = ['hex', 'base64'].map((id) => new Host(id, { secrets: [bytes.toString(id)] }))
  b.set('color', 'red')
  gossip(a, b)
  assert.equal(a.get('color', { participant: 'base64' }), 'red')
  assert.throws(() => a.setSecrets(['']), { code: 'ERR_PLASMID_INVALID_SECRET', message: /empty/ })
})

test('a password of 32 bytes works, with one warning', async () => {
  const secrets = ['correct horse battery staple 12\n']
  for (const work of [
    () => new Host('a', { secrets }),
    () => new Host('a').setSecrets(secrets),
    () => useNode({ secrets }),
  ]) {
    const warnings = await warningsOf(work)
    assert.equal(warnings.length, 1)
    assert.match(warnings[0], /looks like a password/)
  }
})
