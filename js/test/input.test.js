'use strict'
// Options and secrets as people type them.

const assert = require('node:assert/strict')
const { writeFileSync } = require('node:fs')
const { join } = require('node:path')
const { test } = require('node:test')
const { Host, LocalState, Node, newSecret } = require('../lib/index.js')
const { clusterName, gossip, tempDir, warningsOf } = require('./helpers.js')

// Remove the default listener, which prints warnings to stderr.
process.removeAllListeners('warning')

const useNode = (options) => new Node(clusterName('input'), { listen: '', ...options }).close()

test('an unknown option is refused', async () => {
  const host = new Host('a')
  for (const [work, name, advice] of [
    [() => host.set('a', 1, { ttlMs: 5 }), 'ttlMs', ': did you mean ttl?'],
    [() => host.shared.set('a', 1, { TTL: 5 }), 'TTL', ': did you mean ttl?'],
    [() => host.promises.set('b', 1, { timeout: 5 }), 'timeout', ''],
    [() => host.set('a', 1, { tll: 5 }), 'tll', ': did you mean ttl?'],
    [() => host.changes({ perfix: 'a' }), 'perfix', ': did you mean prefix?'],
    [() => host.changes({ currsor: 'a' }), 'currsor', ': did you mean cursor?'],
    [() => new Host('b', { secretFile: 'a' }), 'secretFile', ': did you mean secretsFile?'],
    [() => host.get('a', { id: 'b' }), 'id', ''],
    [() => host.readChanges({ from: 0 }), 'from', ''],
    [() => new Host('b', { seeds: [] }), 'seeds', ''],
    [() => new LocalState({ relaxed: true }), 'relaxed', ''],
    [() => useNode({ cluster: 'shop' }), 'cluster', ''],
    [() => useNode({ seed: 7 }), 'seed', ''],
    [() => useNode({ nonce: 7 }), 'nonce', ''],
    [() => useNode({ generation: 7 }), 'generation', ''],
    [() => new Host('b', { valuebytes: 9 }), 'valuebytes', ': did you mean valueBytes?'],
    [
      () => useNode({ port: 9000 }),
      'port',
      ": a node takes its address as listen: '10.0.0.7:9000'",
    ],
  ]) {
    await assert.rejects(async () => work(), { message: `unknown option "${name}"${advice}` })
  }
  assert.deepEqual([host.get('a'), host.shared.get('a')], [undefined, undefined])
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
    await useNode({ ...common, tombstoneAgeMs: 0, digests: 'plain' })
  })
  assert.deepEqual(warnings, [])
})

test('an option works in each spelling, and as a getter of a class', () => {
  class Options {
    get keyBytes() {
      return 3
    }
  }
  for (const options of [{ key_bytes: 3 }, { keyBytes: 3n }, new Options()]) {
    assert.throws(() => new Host('a', options).set('long', 1), { limit: 'keyBytes', max: 3 })
  }
  for (const history of [false, 'off', 0]) {
    const host = new Host('a', { history, path: undefined })
    for (const value of [1, 2]) host.set('key', value)
    assert.equal(host.history('key').length, 1)
  }
})

test('secrets can come from a file', (t) => {
  const [secret, secretsFile] = [newSecret(), join(tempDir(t), 'secrets')]
  assert.throws(() => new Host('a', { secretsFile }), { name: 'RangeError', message: /be read/ })
  writeFileSync(secretsFile, `${secret}\n`)
  const [a, b] = [new Host('a', { secretsFile }), new Host('b', { secrets: [secret] })]
  b.set('color', 'red')
  gossip(a, b)
  assert.equal(a.get('color', { participant: 'b' }), 'red')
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
