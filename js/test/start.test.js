'use strict'
// Tests of nodes that start and end: readiness, the data directory, and lost writes.

const assert = require('node:assert/strict')
const { spawnSync } = require('node:child_process')
const { randomUUID } = require('node:crypto')
const { once } = require('node:events')
const { createServer } = require('node:net')
const { test } = require('node:test')
const { startNode, tempDir } = require('./helpers.js')

/** Run `code` in a new process that has a `node`. */
function script(cluster, options, code) {
  const args = [cluster, options].map((value) => JSON.stringify(value))
  const program = `const node = new (require('./lib/index.js').Node)(${args}); ${code}`
  return spawnSync(process.execPath, ['-e', program], { cwd: `${__dirname}/..`, encoding: 'utf8' })
}

test('the first node finds no state, and the second has it', async (t) => {
  const cluster = randomUUID()
  const first = startNode(t, cluster)
  assert.equal(await first.waitReady(), false)
  first.shared.set('sale', 'on')
  const second = startNode(t, cluster)
  assert.equal(await second.waitReady(), true)
  assert.equal(second.shared.get('sale'), 'on')
})

test('waitReady names a silent seed, and can be aborted', async (t) => {
  const sockets = []
  const server = createServer((socket) => sockets.push(socket)).listen(0, '127.0.0.1')
  await once(server, 'listening')
  const seed = `127.0.0.1:${server.address().port}`
  const cluster = randomUUID()
  const node = startNode(t, cluster, { seeds: [seed] })
  await once(server, 'connection')
  await assert.rejects(node.waitReady({ timeout: 50 }), { message: new RegExp(seed) })
  await assert.rejects(node.waitReady({ signal: AbortSignal.timeout(10) }), { name: 'AbortError' })
  server.close()
  sockets.forEach((socket) => socket.destroy())
  startNode(t, cluster, { listen: seed }).shared.set('sale', 'on')
  await node.waitReady()
  assert.equal(node.shared.get('sale'), 'on')
})

test('a close fails if the only peer refuses a write', async (t) => {
  const cluster = randomUUID()
  await startNode(t, cluster, { valueBytes: 1000 }).waitReady()
  const writer = startNode(t, cluster)
  await writer.waitReady()
  writer.shared.set('rules', 'x'.repeat(5000))
  await assert.rejects(async () => writer.close(), { code: 'ERR_PLASMID_UNCONFIRMED' })
})

test('a write in a data directory survives kill -9', (t) => {
  const [cluster, options] = [randomUUID(), { dataDir: tempDir(t) }]
  const code = "node.shared.set('a', 1); process.kill(process.pid, 9)"
  const { signal } = script(cluster, options, code)
  assert.equal(signal, 'SIGKILL')
  const { stdout, stderr } = script(cluster, options, "console.log(node.shared.get('a'))")
  assert.deepEqual([stdout, stderr], ['1\n', ''])
})

for (const end of ['', 'process.exit()', 'node.close()']) {
  test(`a write that nobody has received gives a warning: ${end || 'plain end'}`, () => {
    const { stderr } = script(randomUUID(), {}, `node.shared.set('a', 1); ${end}`)
    assert.equal(stderr.match(/PlasmidWarning: .* received a shared write/g)?.length, 1, stderr)
  })
}
