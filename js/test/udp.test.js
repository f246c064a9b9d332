'use strict'
// `gossip` carries a gossiper's datagrams. The tests in Rust have its rules.

const assert = require('node:assert/strict')
const { createSocket } = require('node:dgram')
const { once } = require('node:events')
const { writeFileSync } = require('node:fs')
const { join } = require('node:path')
const { test } = require('node:test')
const { gossip, gossipFromEnv, newSecret } = require('../lib/index.js')
const { tempDir } = require('./helpers.js')

async function bound(ip = '127.0.0.1') {
  const socket = createSocket('udp4').bind(0, ip)
  await once(socket, 'listening')
  return [socket, `localhost:${socket.address().port}`]
}

test('members share writes, and leave', async (t) => {
  const [[first, seed], [second]] = [await bound(), await bound()]
  const secretsFile = join(tempDir(t), 'secrets')
  writeFileSync(secretsFile, newSecret())
  const a = gossip(first, { id: 'a', interval: 50 })
  a.host.setSecretsFile(secretsFile)
  await a.waitReady()
  process.env.PLASMID_SEEDS = seed
  const b = gossipFromEnv(second, { id: 'b', encoding: 'buffer', secretsFile })
  delete process.env.PLASMID_SEEDS
  await b.waitReady()
  b.host.shared.set('sale', 'on')
  await b.host.waitSeen({ peers: 'all' })
  assert.equal(a.host.shared.get('sale'), 'on')
  assert.match(b.metrics(), /plasmid_members\{state="alive"\} 2/)
  assert.ok(b.report().members[0].last_answer_ms >= 0)
  assert.deepEqual(b.problems(), [])

  b.host.shared.set('last', 1)
  await b.close()
  assert.equal(a.members().length, 1)
  assert.equal(a.host.shared.get('last'), '1')
  assert.throws(() => b.host.set('load', 1), { code: 'ERR_PLASMID_CLOSED' })
  await a.close()
  assert.throws(() => first.address(), { code: 'ERR_SOCKET_DGRAM_NOT_RUNNING' })
})

test('a write and a wait wake the gossiper', async (t) => {
  const [[first, seed], [second]] = [await bound(), await bound()]
  const a = gossip(first, { interval: 50 })
  const b = gossip(second, { seeds: [seed], interval: 50 })
  await b.waitReady()
  const transmit = t.mock.method(b, 'transmit')
  b.host.set('load', 17)
  await null
  assert.equal(transmit.mock.callCount(), 1)
  const seen = b.host.waitSeen()
  await null
  assert.equal(transmit.mock.callCount(), 2)
  await seen
  await Promise.all([a.close(), b.close()])
})

test('a wait ends with the gossiper, and its error names a silent seed', async () => {
  const [[socket], [silent, seed]] = [await bound(), await bound()]
  const gossiper = gossip(socket, { seeds: [seed], failureTimeout: 200, onWarning() {} })
  while (gossiper.problems().length === 0) await once(silent, 'message')
  await assert.rejects(gossiper.waitReady({ timeout: 0 }), /not ready; the seed '127\.0\.0\.1:/)
  const waiting = assert.rejects(gossiper.waitReady(), { code: 'ERR_PLASMID_CLOSED' })
  gossiper.host.close()
  await waiting
  await gossiper.close()
  silent.close()
})

test('wrong arguments of a gossiper on UDP are refused', async () => {
  const [socket] = await bound('0.0.0.0')
  assert.throws(() => gossip({}), /socket must be a dgram.Socket/)
  assert.throws(() => gossip(socket, { listen: ':80' }), /unknown option "listen"/)
  assert.throws(() => gossip(socket), { code: 'ERR_PLASMID_ADDRESS' })
  socket.close()
})
