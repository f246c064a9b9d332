'use strict'
// Values that are not JSON, read with the encoding 'json'.

const assert = require('node:assert/strict')
const { once } = require('node:events')
const { test } = require('node:test')
const { Host } = require('../lib/index.js')
const { gossip, warningsOf } = require('./helpers.js')

// Remove the default listener, which prints warnings to stderr.
process.removeAllListeners('warning')

const BYTES = Buffer.of(0xff, 0)

/** Return a host that reads JSON, and has the keys of a peer that writes other values too. */
function startReader() {
  const [host, peer] = [new Host('host', { encoding: 'json' }), new Host('peer')]
  host.set('text', 1)
  for (const [key, value] of Object.entries({ text: 'on', bytes: BYTES, valid: '"on"' })) {
    peer.set(key, value)
  }
  peer.shared.set('flag', '')
  gossip(host, peer)
  return host
}

const summary = ({ key, value, raw, error }) => [key, value, raw, error?.name]

const EXPECTED = [
  ['text', 'on', Buffer.from('on'), 'SyntaxError'],
  ['bytes', BYTES, BYTES, 'SyntaxError'],
  ['valid', 'on', undefined, undefined],
]

test('a loop continues after an invalid value, which has raw and error', async () => {
  const host = startReader()
  host.close()
  const seen = []
  for await (const change of host.changes({ participant: 'peer' })) {
    if (change.key && !change.shared) seen.push(summary(change))
  }
  assert.deepEqual(seen, EXPECTED)
  assert.deepEqual(host.updates('peer').map(summary), EXPECTED)
  assert.deepEqual(host.shared.updates().map(summary), [['flag', '', Buffer.of(), 'SyntaxError']])
})

test('a listener gets an invalid value with raw and error', async () => {
  const host = new Host('host', { encoding: 'json' })
  const peer = new Host('peer')
  peer.set('other', 1)
  gossip(host, peer)
  const event = once(host, 'change')
  peer.set('text', 'on')
  gossip(host, peer)
  assert.deepEqual((await event).map(summary), [EXPECTED[0]])
})

test('each way to read an invalid value returns it as stored, with one warning', async () => {
  for (const [read, expected, key] of [
    [(host) => host.get('text', { participant: 'peer' }), 'on', 'text'],
    [(host) => host.shared.get('flag'), '', 'flag'],
    [(host) => [...host.getFromAll('text').values()], [1, 'on'], 'text'],
    [(host) => host.entries('peer').map(([, value]) => value), [BYTES, 'on', 'on'], 'bytes'],
  ]) {
    const host = startReader()
    const warnings = await warningsOf(() => {
      for (let time = 0; time < 3; time += 1) assert.deepEqual(read(host), expected)
    })
    assert.equal(warnings.length, 1)
    assert.match(warnings[0], new RegExp(`^the value of '${key}' is not JSON`))
  }
})

test('valid values and other encodings cause no warning', async () => {
  const host = startReader()
  const warnings = await warningsOf(() => {
    assert.equal(host.get('valid', { participant: 'peer' }), 'on')
    assert.equal(host.get('text', { participant: 'peer', encoding: 'utf8' }), 'on')
    host.delete('text')
    assert.equal(host.history('text')[0].error, undefined)
  })
  assert.deepEqual(warnings, [])
})
