'use strict'

const assert = require('node:assert/strict')
const { spawnSync } = require('node:child_process')
const { test } = require('node:test')

// With a random seed, a host has no time until its first tick.
for (const [event, code] of [
  ['tick', 'script.tick(Date.now())'],
  ['round', 'script.receive(server.receive(script.initiate()))'],
  ['stream', 'const end = script.createStream(); end.pipe(server.exchange()).pipe(end)'],
]) {
  const run = (hostOptions) => {
    const program = `
      const { Host } = require('./lib/index.js')
      const [server, script] = [new Host('server'), new Host('script', ${hostOptions})]
      server.tick(Date.now())
      server.shared.set('flag', 'old')
      script.shared.set('flag', 'new')
      ${code}`
    const options = { cwd: `${__dirname}/..`, encoding: 'utf8' }
    return spawnSync(process.execPath, ['-e', program], options)
  }

  test(`onWarning takes the warning after a ${event}`, () => {
    const { stdout, stderr } = run('{ seed: 1, onWarning: console.log }')
    assert.equal(stderr, '')
    assert.match(stdout, /^this host has made a shared write before its first tick.*\n$/)
  })

  test(`a shared write before the first tick is reported after a ${event}`, () => {
    const { status, stderr } = run('{ seed: 1 }')
    assert.equal(status, 0, stderr)
    assert.match(stderr, /^plasmid: this host has made a shared write before its first tick.*\n$/)
  })
}

test('onWarning takes the warning about a duplicate id', () => {
  const program = `
    const { Host } = require('./lib/index.js')
    const host = new Host('twin', { generation: 1, onWarning: console.log })
    host.receive(new Host('twin', { generation: 2 }).initiate())`
  const options = { cwd: `${__dirname}/..`, encoding: 'utf8' }
  const { stdout, stderr } = spawnSync(process.execPath, ['-e', program], options)
  assert.equal(stderr, '')
  assert.equal(stdout, 'another process uses the id of this host: give each its own id\n')
})
