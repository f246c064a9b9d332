'use strict'
// The conversions, errors and wakeups of `Gossiper`. The transcript gossiper.txt has its rules.

const assert = require('node:assert/strict')
const { once } = require('node:events')
const { test } = require('node:test')
const { DurableState, Gossiper, Host } = require('../lib/index.js')
const { tempDir } = require('./helpers.js')

test('an address that is not UTF-8 is escaped like an id', () => {
  const seeds = [Buffer.of(0x62, 0xff)]
  const [[address]] = new Gossiper(new Host('a'), { address: 1, seeds }).transmit()
  assert.equal(address, 'b\udcff')
  const binary = new Host('a', { encoding: 'buffer' })
  const [[bytes]] = new Gossiper(binary, { address: 1, seeds: [address] }).transmit()
  assert.deepEqual([...bytes], [0x62, 0xff])
})

test('wrong arguments of a gossiper are refused', () => {
  const host = new Host('a')
  const create = (options) => new Gossiper(host, { address: 'a', ...options })
  assert.throws(() => new Gossiper({}, { address: 'a' }), /host must be a Host/)
  assert.throws(() => create({ address: undefined }), /address must be/)
  assert.throws(() => create({ seeds: 'b' }), /seeds must be an array/)
  assert.throws(() => create({ interval: 0.5 }), RangeError)
  assert.throws(() => create({ budget: 511 }), { needed: 512 })
  assert.throws(() => create({ failureTimeout: 1 }), { limit: 'failureTimeout' })
  assert.throws(() => host.mark('b', 'dead'), RangeError)
  const gossiper = create()
  assert.throws(() => gossiper.receive('text', 'b'), TypeError)
  host.close()
  assert.throws(() => gossiper.transmit(), { code: 'ERR_PLASMID_CLOSED' })
})

test('a gossiper wakes waits and listeners', async () => {
  const [a, b] = [new Host('a'), new Host('b')]
  const gossipers = {
    a: new Gossiper(a, { address: 'a' }),
    b: new Gossiper(b, { address: 'b', seeds: ['a'] }),
  }
  let now = Date.now()
  function run(names) {
    for (const end = now + 20_000; now < end; now += 100) {
      for (const name of names) {
        for (const [to, it] of gossipers[name].transmit(now)) gossipers[to].receive(it, name, now)
      }
    }
  }
  a.set('color', 'red')
  const seen = a.waitSeen({ timeout: 240_000 })
  run('ab')
  await seen
  const changed = once(a, 'change')
  await new Promise((resolve) => setTimeout(resolve))
  run('a')
  assert.equal((await changed)[0].kind, 'fail')
})

test('a gossiper reports its readiness, members, counters and warnings', () => {
  const warnings = []
  const host = new Host('a', { onWarning: (text) => warnings.push(text) })
  const gossiper = new Gossiper(host, { address: 'A', seeds: ['silent', 'removed'] })
  gossiper.removeSeed('removed')
  for (let ms = 0; ms < 20_000; ms += 100) gossiper.transmit(Date.now() + ms)
  assert.deepEqual([gossiper.isReady, gossiper.counters().failingSeeds], [false, 1])
  assert.deepEqual(gossiper.members(), [{ id: 'a', state: 'alive', address: 'A' }])
  host.close()
  assert.match(warnings.join(), /'silent'/)
})

test('a gossiper goes on until its closed host has stopped', (t) => {
  const host = new Host('a', { state: new DurableState(`${tempDir(t)}/a`) })
  const a = new Gossiper(host, { address: 'a', seeds: ['b'] })
  const b = new Gossiper(new Host('b'), { address: 'b' })
  for (let step = 0, now = Date.now(); !a.hasLeft; step += 1, now += 100) {
    if (step === 50) host.close()
    for (const [, datagram] of a.transmit(now)) b.receive(datagram, 'a', now)
    for (const [, datagram] of b.transmit(now)) a.receive(datagram, 'b', now)
  }
  assert.equal(b.members()[0].state, 'stopped')
})
