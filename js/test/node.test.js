'use strict'
// Tests of `Node`: discovery, shutdown, waiting and warnings.

const assert = require('node:assert/strict')
const { once } = require('node:events')
const { join } = require('node:path')
const { Readable } = require('node:stream')
const { test } = require('node:test')
const { Host, Node, newSecret } = require('../lib/index.js')
const { mockWarnings } = require('./follow-helpers.js')
const { TIMEOUT, clusterName, startNode, tempDir, until } = require('./helpers.js')

// Remove the default listener, which prints warnings to stderr.
process.removeAllListeners('warning')

const start = (t, name, options) => startNode(t, clusterName(name), options)

test('two nodes find each other, and have the same state', async (t) => {
  const [a, b] = ['a', 'b'].map((id) => start(t, 'pair', { id }))
  assert.ok(a instanceof Host)
  a.set('load', 17)
  a.shared.set('flag', 'on')
  await b.waitJoined({ timeout: TIMEOUT })
  await a.waitSeen({ timeout: TIMEOUT })
  assert.equal(b.get('load', { participant: 'a' }), '17')
  assert.equal(b.shared.get('flag'), 'on')

  const states = () => b.members().map(({ id, state }) => `${id} ${state}`)
  await until(() => states().length === 2)
  assert.deepEqual(states(), ['a alive', 'b alive'])
  assert.equal(b.members()[1].address, b.address)
  assert.match(b.members()[1].machine, /^[0-9a-f]{12}$/)
  assert.equal(b.report().id, 'b')
  const { peers, rounds, bytesIn } = b.stats()
  assert.ok(peers > 0 && rounds > 0 && bytesIn > 0)

  const change = once(b, 'change')
  a.set('load', 18)
  assert.equal((await change)[0].value, '18')
})

test('a node hands over its shared keys and leaves at promises.close', async (t) => {
  const [a, b] = ['a', 'b'].map((id) => start(t, 'close', { id }))
  await until(() => a.members().length === 2 && b.members().length === 2)
  a.shared.set('flag', 'on')
  a.set('load', 17)
  await a.promises.close()
  await until(() => b.shared.get('flag') === 'on' && b.status('a') === 'left')
  assert.throws(() => a.set('load', 18), { code: 'ERR_PLASMID_CLOSED' })
  await a.close()
})

test('a node with another secret is refused with a warning', async (t) => {
  const warnings = mockWarnings(t)
  const node = start(t, 'secret', { id: 'a', secrets: [newSecret()], listen: '127.0.0.1' })
  const options = { id: 'b', secrets: [newSecret()], listen: '127.0.0.1' }
  const stranger = start(t, 'secret', options)
  stranger.join(node.address)
  await until(() => warnings.some((text) => text.includes('the same secrets')))
  assert.deepEqual(stranger.participants(), ['b'])
})

test('a node that cannot start reports the reason', (t) => {
  const { address } = start(t, 'used')
  assert.throws(() => new Node(clusterName('used'), { listen: address }), {
    code: 'ERR_PLASMID_ADDRESS',
    message: /another program uses the port/,
  })
  assert.throws(() => new Node(clusterName('seed'), { seeds: ['a b'] }), {
    code: 'ERR_PLASMID_ADDRESS',
  })
  for (const options of [{ seeds: 'localhost' }, { path: null }, { listen: 7527 }, { state: {} }]) {
    assert.throws(() => new Node('x', options), { code: 'ERR_INVALID_ARG_TYPE' })
  }
  assert.throws(() => new Node(), { message: /^the name of the cluster must be a string/ })
})

test('a loop over the changes ends when its node closes', async (t) => {
  const node = start(t, 'loop')
  const kinds = Readable.from(node.changes())
    .map(({ kind }) => kind)
    .toArray()
  await new Promise(setImmediate)
  await node.close()
  assert.deepEqual(await kinds, ['join', 'leave'])
})

for (const [wait, message] of [
  ['waitJoined', /no other node was found/],
  ['waitSeen', /knows 0 other hosts/],
]) {
  test(`${wait} rejects on timeout, on abort, and when the node closes`, async (t) => {
    const node = start(t, wait)
    await assert.rejects(node[wait](5), /pass { timeout: milliseconds }/)
    await assert.rejects(node[wait]({ timeout: 10 }), { code: 'ERR_PLASMID_TIMED_OUT', message })
    for (const signal of [AbortSignal.abort(), AbortSignal.timeout(10)]) {
      await assert.rejects(node[wait]({ signal }), { name: 'AbortError' })
    }
    await Promise.all([assert.rejects(node[wait](), { code: 'ERR_PLASMID_CLOSED' }), node.close()])
  })
}

test('a node with a file leaves permanently with leave and close', async (t) => {
  const other = start(t, 'leave')
  const node = start(t, 'leave', { id: 'a', path: join(tempDir(t), 'state') })
  await node.waitJoined()
  node.leave()
  await node.close()
  await until(() => other.status('a') === 'left')
})

test('getFromAlive, stats and metrics tell a stopped member from one that is alive', async (t) => {
  const a = start(t, 'alive', { id: 'a', encoding: 'json' })
  const b = start(t, 'alive', { id: 'b', path: join(tempDir(t), 'state') })
  a.set('load', 1)
  b.set('load', 2)
  await until(() => a.getFromAlive('load').size === 2 && b.members().length === 2)
  await b.close()
  await until(() => a.members()[1].state === 'stopped')
  assert.deepEqual(Object.fromEntries(a.getFromAll('load')), { a: 1, b: 2 })
  assert.deepEqual(Object.fromEntries(a.getFromAlive('load')), { a: 1 })

  const { membersAlive, membersStopped, refusedUnknownSecret } = a.stats()
  assert.deepEqual([membersAlive, membersStopped, refusedUnknownSecret], [1, 1, 0])
  assert.match(a.metrics(), /^plasmid_members\{state="stopped"\} 1$/m)
  assert.equal(Object.keys(a.stats()).length, a.metrics().match(/^plasmid_/gm).length)
})

test('waitSeen can wait for all members, or for another machine', async (t) => {
  const node = start(t, 'alone')
  node.shared.set('flag', 'on')
  await node.waitSeen({ peers: 'all', timeout: TIMEOUT })
  const waiting = node.waitSeen({ peers: 'all', machines: 1, timeout: 10 })
  await assert.rejects(waiting, /other machine/)
})

test('a write that the only peer refuses fails waitSeen', async (t) => {
  const member = start(t, 'refuses', { id: 'member', valueBytes: 1000 })
  await member.waitReady()
  const writer = start(t, 'refuses')
  await writer.waitReady()
  writer.shared.set('my_rules', 'x'.repeat(5000))
  await assert.rejects(writer.waitSeen(), {
    code: 'ERR_PLASMID_LIMIT',
    limit: 'valueBytes',
    message: /'member' refuses 'my_rules', because its limit valueBytes is 1000/,
  })
})
