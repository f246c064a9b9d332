'use strict'

const assert = require('node:assert/strict')
const { execFileSync, spawn } = require('node:child_process')
const { createSocket } = require('node:dgram')
const { once } = require('node:events')
const { join } = require('node:path')
const { test } = require('node:test')
const { gossip } = require('../lib/index.js')
const { startNode } = require('./helpers.js')

const example = (name) => join(__dirname, '../../examples', name)

test('two hosts learn from each other in one round', () => {
  const printed = execFileSync(process.execPath, [example('two_hosts.mjs')], { encoding: 'utf8' })
  assert.equal(printed, "a knows that b's shape is round\nb knows that a's color is red\n")
})

test('a member prints what another one writes', async (t) => {
  const cluster = `member-${process.pid}`
  const member = spawn(process.execPath, [example('member.mjs'), cluster, 'on'])
  t.after(() => member.kill())
  const node = startNode(t, cluster, { id: 'writer' })
  node.set('color', 'red')
  // The lines can come in any order.
  let printed = ''
  const lines = ['writer: color is red\n', ': load is 17\n', ': sale is on\n']
  for await (const chunk of member.stdout) {
    printed += chunk
    if (lines.every((line) => printed.includes(line))) return
  }
  assert.fail(printed)
})

test('the member on UDP serves metrics, and leaves at a signal', async (t) => {
  const [socket, free] = [0, 1].map(() => createSocket('udp4').bind(0, '127.0.0.1'))
  await Promise.all([once(socket, 'listening'), once(free, 'listening')])
  const { port } = free.address()
  await new Promise((resolve) => free.close(resolve))
  const env = { ...process.env, PLASMID_SEEDS: `127.0.0.1:${socket.address().port}` }
  const seed = gossip(socket, { cluster: 'shop' })
  const member = spawn(process.execPath, [example('udp.mjs'), '127.0.0.1', port], { env })
  t.after(() => member.kill())
  while (seed.members().length < 2) await once(socket, 'message')
  assert.match(await (await fetch(`http://127.0.0.1:${port}/metrics`)).text(), /plasmid_problems 0/)
  member.kill('SIGTERM')
  assert.deepEqual(await once(member, 'exit'), [0, null])
  assert.equal(seed.members().length, 1)
  await seed.close()
})
