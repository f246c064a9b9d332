'use strict'
// Tests of live views.

const assert = require('node:assert/strict')
const { test } = require('node:test')
const vectors = require('../../tests/vectors/owners.json')
const { Host } = require('../lib/index.js')
const { gossip } = require('./helpers.js')

test('a view has decoded values, and its differences end with the host', async () => {
  const host = new Host('a', { encoding: 'json' })
  host.tick()
  host.shared.set('flags/sale', null)
  const flags = host.shared.live('flags/')
  assert.deepEqual([...flags], [{ key: 'flags/sale', value: null }])
  assert.deepEqual([flags.get('flags/sale'), flags.get('absent')], [null, undefined])

  const diffs = flags.diffs()
  assert.deepEqual((await diffs.next()).value, { added: [...flags], changed: [], removed: [] })
  const next = diffs.next()
  setTimeout(() => host.shared.set('flags/sale', [1]), 5)
  assert.deepEqual((await next).value.changed, [{ key: 'flags/sale', value: [1], oldValue: null }])
  host.shared.delete('flags/sale')
  host.close()
  assert.deepEqual((await diffs.next()).value.removed, [{ key: 'flags/sale', value: [1] }])
  assert.ok((await diffs.next()).done)
})

test('a signal ends the wait for a difference', async () => {
  const controller = new AbortController()
  const next = new Host('a').live('').diffs({ signal: controller.signal }).next()
  controller.abort()
  await assert.rejects(next, { name: 'AbortError' })
})

test('the owners are those of the vectors', () => {
  const host = new Host('observer')
  const workers = host.live('worker')
  assert.equal(workers.owner('job'), undefined)
  for (const id of vectors[0].owners) {
    const worker = new Host(id)
    worker.set('worker', id)
    gossip(host, worker)
  }
  for (const { key, owners } of vectors) {
    assert.deepEqual([workers.owner(key), workers.owners(key)], [owners[0], owners])
    assert.deepEqual(workers.owners(key, 2), owners.slice(0, 2))
  }
  assert.deepEqual(workers.entries()[0], { member: 'db', key: 'worker', value: 'db' })
  assert.equal(workers.get('worker', { member: 'db' }), 'db')
  assert.throws(() => workers.get('worker'), /member/)
})
