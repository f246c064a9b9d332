'use strict'
// Tests of totals.

const assert = require('node:assert/strict')
const { test } = require('node:test')
const { Host } = require('../lib/index.js')
const { gossip } = require('./helpers.js')

test('a total has the adds of all hosts, and is a bigint only beyond the safe integers', () => {
  const [a, b] = [new Host('a'), new Host('b')]
  assert.equal(a.totals('hits/').add('alice', 5, { ttl: 3_600_000 }), 5)
  a.leave()
  gossip(a, b)
  const hits = b.totals('hits/')
  assert.equal(hits.add('alice', -7n, { ttl: 1 }), -2)
  assert.equal(hits.add('bob', -(2n ** 63n), { ttl: 3_600_000 }), -(2n ** 63n))
  assert.deepEqual([hits.get('alice'), hits.names()], [-2, ['alice', 'bob']])
  assert.ok(hits.ttl('alice') > 3_000_000)
  hits.clear('alice')
  assert.deepEqual([hits.get('alice'), hits.ttl('alice')], [0, undefined])
})

test('wrong amounts and TTLs are refused', () => {
  const hits = new Host('a').totals('hits/')
  assert.throws(() => hits.add('alice', 2n ** 63n, { ttl: 1 }), { code: /LIMIT/ })
  assert.throws(() => hits.add('alice', 0.5, { ttl: 1 }), RangeError)
  assert.throws(() => hits.add('alice', '1', { ttl: 1 }), TypeError)
  assert.throws(() => hits.add('alice', 1), /ttl/)
  assert.deepEqual(hits.names(), [])
})
