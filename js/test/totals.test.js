'use strict'
// Tests of totals.

const assert = require('node:assert/strict')
const { test } = require('node:test')
const { Host } = require('../lib/index.js')

test('a total is a bigint only beyond the safe integers, and its name is text', () => {
  const hits = new Host('a').totals('hits/')
  assert.equal(hits.add('alice', -7n, { ttl: 3_600_000 }), -7)
  assert.equal(hits.add('bob', -(2n ** 63n), { ttl: 3_600_000 }), -(2n ** 63n))
  assert.deepEqual([hits.get('alice'), hits.names()], [-7, ['alice', 'bob']])
  assert.deepEqual([typeof hits.ttl('alice'), hits.ttl('carol')], ['number', undefined])
})

test('wrong amounts and TTLs are refused', () => {
  const hits = new Host('a').totals('hits/')
  assert.throws(() => hits.add('alice', 2n ** 63n, { ttl: 1 }), { code: /LIMIT/, limit: 'total' })
  assert.throws(() => hits.add('alice', 0.5, { ttl: 1 }), RangeError)
  assert.throws(() => hits.add('alice', '1', { ttl: 1 }), TypeError)
  assert.throws(() => hits.add('alice', 1), /ttl/)
  assert.deepEqual(hits.names(), [])
})
