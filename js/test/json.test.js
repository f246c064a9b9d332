'use strict'
// A value comes back as it was written, or the write fails.

const assert = require('node:assert/strict')
const { test } = require('node:test')
const { runInNewContext } = require('node:vm')
const { Host } = require('../lib/index.js')

test('JSON keeps large integers exact, and all else as it is', () => {
  const host = new Host('a', { encoding: 'json' })
  const digits = '1234567890123456789'
  const value = {
    ids: [BigInt(digits), -(2n ** 70n), 2n ** 53n, Number.MAX_SAFE_INTEGER],
    numbers: [2 ** 53, -1e20, 1e21, 0.1234567890123456, 1.2345678901234568e-7],
    texts: [digits, `"${digits}`, `\\" ${digits} \\`, '\ud800'],
    [digits]: JSON.parse('{"__proto__":1}'),
  }
  host.set('key', value)
  assert.deepEqual(host.get('key'), value)
  assert.match(host.get('key', { encoding: 'utf8' }), new RegExp(`^{"ids":\\[${digits},`))
  host.set('key', BigInt(digits))
  assert.equal(host.readChanges().changes.at(-1).value, BigInt(digits))
})

test('JSON takes the objects of a program, and leaves out undefined fields', () => {
  const host = new Host('a', { encoding: 'json' })
  class Price {
    [Symbol.toStringTag] = 'Price'
    toJSON = () => '1.50'
  }
  host.set('key', [new Price(), runInNewContext('({ a: [1] })'), { gone: undefined }])
  assert.deepEqual(host.get('key'), ['1.50', { a: [1] }, {}])
})

test('JSON refuses what it would change', () => {
  const host = new Host('a', { encoding: 'json' })
  const cycle = {}
  cycle.next = cycle
  const objects = [new Map(), new Set(), new Date(), /a/, new Error('a'), Buffer.from('1'), cycle]
  for (const value of [NaN, -Infinity, Symbol('a'), () => 1, [undefined], Array(1), ...objects]) {
    for (const written of [value, { inner: [value] }, { inner: value }]) {
      assert.throws(() => host.shared.set('key', written), { code: 'ERR_INVALID_ARG_TYPE' })
    }
  }
  assert.throws(() => host.set('key', { a: new Map() }), /JSON cannot hold the type Map: convert/)
  assert.equal(host.shared.size, 0)
})

test('text refuses a boolean and a lone surrogate', () => {
  const host = new Host('a')
  assert.throws(() => host.set('key', false), /use the encoding 'json'/)
  assert.throws(() => host.set('key', '\ud800'), /toWellFormed/)
})
