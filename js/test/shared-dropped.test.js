'use strict'

const assert = require('node:assert/strict')
const { test } = require('node:test')

const { Host } = require('../lib/index.js')

test('shared keys that leave the gossip before they expire are counted', () => {
  const host = new Host('a')
  host.tick(1000)
  for (let key = 0; key < 65_536 + 2; key++) host.shared.set(`${key}`, '', { ttl: 60_000 })
  assert.equal(host.shared.dropped, 2)
})
