'use strict'

const assert = require('node:assert/strict')
const { spawnSync } = require('node:child_process')
const { test } = require('node:test')

for (const [event, code] of [
  ['tick', 'script.tick(Date.now())'],
  ['round', 'script.receive(server.receive(script.initiate()))'],
  ['stream', 'const end = script.createStream(); end.pipe(server.exchange()).pipe(end)'],
]) {
  test(`a shared write before the first tick is reported after a ${event}`, () => {
    const program = `
      const { Host } = require('./lib/index.js')
      const [server, script] = [new Host('server'), new Host('script')]
      server.tick(Date.now())
      server.shared.set('flag', 'old')
      script.shared.set('flag', 'new')
      ${code}`
    const options = { cwd: `${__dirname}/..`, encoding: 'utf8' }
    const { status, stderr } = spawnSync(process.execPath, ['-e', program], options)
    assert.equal(status, 0, stderr)
    assert.match(stderr, /^plasmid: this host has made a shared write before its first tick.*\n$/)
  })
}
