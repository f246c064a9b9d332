'use strict'
// Replaces three Socket.IO servers of the package $OLD_PACKAGE with today's, and then goes back.

const assert = require('node:assert/strict')
const { fork } = require('node:child_process')
const { randomBytes } = require('node:crypto')
const { once } = require('node:events')
const { join } = require('node:path')
const { test } = require('node:test')
const { setTimeout } = require('node:timers/promises')
const { io } = require('../../../js/node_modules/socket.io-client')

const OLD = process.env.OLD_PACKAGE
const NEW = join(__dirname, '../../../js')

/** A server of the release sends each event in two forms for this long after it has joined. */
const TWO_FORMS_MS = 2000

/** Start a server, and connect a client that keeps the lines that it gets. */
async function start(t, directory) {
  const env = { ...process.env, PLASMID_VALUE_BYTES: '20000' }
  const server = fork(join(__dirname, 'chat_server.js'), [directory], { env })
  t.after(() => server.kill('SIGKILL'))
  const exit = once(server, 'exit')
  const [port] = await once(server, 'message')
  const options = { transports: ['websocket'], reconnection: false, ackTimeout: 60_000 }
  const client = io(`http://localhost:${port}`, options)
  t.after(() => client.close())
  const lines = []
  client.on('line', (line) => lines.push(line))
  await once(client, 'connect')
  return { server, exit, client, lines }
}

/** Repeat the assertions of `check` until they hold, for at most a minute. */
async function eventually(check) {
  for (const deadline = Date.now() + 60_000; Date.now() < deadline; await setTimeout(20)) {
    try {
      return await check()
    } catch {
      continue
    }
  }
  await check()
}

/** Each client must get each line once, and each server must find all clients. */
async function chat(members) {
  const ids = members.map(({ client }) => client.id).sort()
  for (const { client } of members) {
    await eventually(async () => assert.equal(await client.emitWithAck('servers'), members.length))
    assert.deepEqual((await client.emitWithAck('sockets')).sort(), ids)
  }
  for (const { client } of members) {
    // The second line travels in parts.
    const sent = [{ from: client.id }, randomBytes(50_000), 'last']
    for (const line of sent) client.emit('line', line)
    for (const { lines } of members) {
      await eventually(() => assert.ok(lines.includes('last')))
      assert.deepEqual(lines.splice(0), sent)
    }
  }
}

test('the servers roll to the new package and back', { timeout: 600_000 }, async (t) => {
  const members = [await start(t, OLD), await start(t, OLD), await start(t, OLD)]
  for (const directory of [NEW, NEW, NEW, OLD, OLD, OLD]) {
    const { server, exit, client } = members.shift()
    client.close()
    server.disconnect()
    assert.deepEqual(await exit, [0, null])
    members.push(await start(t, directory))
    await chat(members)
    await setTimeout(TWO_FORMS_MS)
    await chat(members)
  }
})
