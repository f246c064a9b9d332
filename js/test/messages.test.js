'use strict'
// Tests of messages.

const assert = require('node:assert/strict')
const { test } = require('node:test')
const { Host } = require('../lib/index.js')
const { gossip } = require('./helpers.js')

test('a reader gets decoded messages and gaps, and ends with the host', async () => {
  const [a, b] = [new Host('a', { encoding: 'json' }), new Host('b')]
  const messages = a.messages('chat/')
  a.broadcast('chat/1', [1])
  gossip(a, b)
  b.send('a', 'chat/2', 'no JSON')
  gossip(a, b)
  a.evict('b')
  a.close()
  const all = []
  for await (const message of messages) all.push(message)
  assert.deepEqual(all[0], { kind: 'message', sender: 'a', topic: 'chat/1', value: [1] })
  assert.deepEqual(all[1].raw, Buffer.from('no JSON'))
  assert.deepEqual(all.slice(2), [{ kind: 'gap', sender: 'b' }])
})

test('a waiting reader gets an own message, and a signal ends its wait', async () => {
  const [host, controller] = [new Host('a'), new AbortController()]
  const messages = host.messages('', { signal: controller.signal })
  const [first, second] = [messages.next(), messages.next()]
  host.broadcast('topic', 17)
  assert.equal((await first).value.value, '17')
  controller.abort()
  await assert.rejects(second, { name: 'AbortError' })
})
