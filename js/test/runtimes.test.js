'use strict'
// Tests of what other runtimes, and programs for the original package, get from a node.

const assert = require('node:assert/strict')
const { execFileSync } = require('node:child_process')
const { once } = require('node:events')
const { test } = require('node:test')
const { Host, follow } = require('../lib/index.js')
const { findProgram, needs } = require('./browser.js')
const { TIMEOUT, clusterName, programOf, warningsOf } = require('./helpers.js')

test('in Bun, a node wakes its readers, and lets the process end', needs('bun'), () => {
  async function work({ Node }, cluster) {
    const [a, b] = [new Node(cluster), new Node(cluster)]
    await Promise.all([a.waitJoined(), b.waitJoined()])
    const changes = b.changes({ prefix: 'sale' })
    for (const value of ['on', 'off']) {
      setTimeout(() => a.shared.set('sale', value), 20)
      while ((await changes.next()).value.value !== value);
      console.log(value)
    }
    await changes.return()
  }
  const args = ['--no-install', '-e', programOf(work, clusterName('bun'))]
  const options = { encoding: 'utf8', timeout: TIMEOUT, env: { ...process.env, DO_NOT_TRACK: '1' } }
  assert.equal(execFileSync(findProgram('bun'), args, options), 'on\noff\n')
})

test('listening for an event that never comes gets one warning', async () => {
  const warnings = await warningsOf(async () => {
    const host = new Host('a')
    for (const event of ['update', 'update', 'error', Symbol('own')]) host.on(event, () => {})
    const changed = once(host, 'change')
    host.set('key', 'value')
    await changed
    host.removeAllListeners().once('set', () => {})

    const follower = follow('ws://127.0.0.1:1', { WebSocket: require('ws') })
    for (const event of ['connect', 'open']) follower.on(event, () => {})
    follower.close()
  })
  assert.deepEqual(warnings, [
    'the event "update" never comes: listen for change',
    'the event "set" never comes: listen for change',
    'the event "open" never comes: listen for change, connect, disconnect',
  ])
})
