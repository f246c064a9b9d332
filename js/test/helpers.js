'use strict'
// Helpers for several tests.

const assert = require('node:assert/strict')
const { spawn } = require('node:child_process')
const { mkdtempSync, rmSync } = require('node:fs')
const { createServer, connect } = require('node:net')
const { tmpdir } = require('node:os')
const { join } = require('node:path')
const { text } = require('node:stream/consumers')
const { setImmediate: nextTurn, setTimeout: sleep } = require('node:timers/promises')
const { once } = require('node:events')
const { Node } = require('../lib/index.js')

/** The limit of every wait, in milliseconds. Only a test that hangs reaches it. */
const TIMEOUT = 600_000

/** Poll `condition` until it returns a truthy value, and return that value. */
async function until(condition) {
  for (let tries = 0; tries < TIMEOUT / 5; tries += 1) {
    const result = condition()
    if (result) return result
    await sleep(5)
  }
  throw new Error(`never true: ${condition}`)
}

/** Run one round between two hosts, in memory. */
function gossip(initiator, responder) {
  let [message, from, to] = [initiator.initiate(), initiator, responder]
  while (message.length > 0) [message, from, to] = [to.receive(message), to, from]
}

/** Start a node that closes after the test. */
function startNode(t, cluster, options) {
  const node = new Node(cluster, options)
  t.after(() => node.close())
  return node
}

/** Start a server on this machine. Returns a function that connects to it. */
async function listen(t, server = createServer(), connectTo = connect) {
  const sockets = new Set()
  server.on('connection', (socket) => sockets.add(socket.on('close', () => sockets.delete(socket))))
  server.listen(0, '127.0.0.1')
  await once(server, 'listening')
  t.after(() => {
    server.close()
    for (const socket of sockets) socket.destroy()
  })
  return (options) => {
    const socket = connectTo({ port: server.address().port, host: '127.0.0.1', ...options })
    // Destroy this end too. Otherwise it could get a reset after the test.
    sockets.add(socket)
    return socket
  }
}

/** Create a temporary directory that is removed after the test. */
function tempDir(t) {
  const path = mkdtempSync(join(tmpdir(), 'plasmid-'))
  t.after(() => remove(path))
  return path
}

/** Remove a directory, even if a node that has not closed yet writes its state file again. */
function remove(path) {
  for (;;) {
    try {
      return rmSync(path, { recursive: true, force: true })
    } catch (error) {
      if (error.code !== 'ENOTEMPTY') throw error
    }
  }
}

/** Return the source code of a program that calls `work(plasmid, argument)`. */
function programOf(work, argument = null) {
  const path = JSON.stringify(require.resolve('../lib/index.js'))
  return `(${work})(require(${path}), ${JSON.stringify(argument)})`
}

/**
 * Run `work(plasmid, argument)` in a child process, and return its stdout. Fails unless the process
 * exits with status 0 and an empty stderr.
 */
async function run(work, argument, flags = []) {
  const args = [...flags, '-e', programOf(work, argument)]
  const child = spawn(process.execPath, args, { timeout: TIMEOUT })
  const [output, errors] = [child.stdout, child.stderr].map(text)
  const [code, signal] = await once(child, 'close')
  assert.equal(`${code ?? signal} ${await errors}`, '0 ')
  return (await output).trim()
}

/** Return the messages of the warnings that `work` causes. */
async function warningsOf(work) {
  // Let the warnings of earlier work pass.
  await nextTurn()
  const messages = []
  const listener = ({ name, message }) => name === 'PlasmidWarning' && messages.push(message)
  process.on('warning', listener)
  await work()
  await nextTurn()
  process.off('warning', listener)
  return messages
}

/** Return a cluster name with the process id, so that concurrent test runs stay separate. */
const clusterName = (name) => `test-${name}-${process.pid}`

module.exports = {
  TIMEOUT,
  clusterName,
  tempDir,
  gossip,
  listen,
  programOf,
  run,
  startNode,
  until,
  warningsOf,
}
