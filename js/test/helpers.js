'use strict'
// Helpers for several tests.

const assert = require('node:assert/strict')
const { spawn } = require('node:child_process')
const { mkdtempSync, rmSync } = require('node:fs')
const { createServer, connect } = require('node:net')
const { tmpdir } = require('node:os')
const { join } = require('node:path')
const { setTimeout: sleep } = require('node:timers/promises')
const { once } = require('node:events')

/** Wait until `condition` returns something, and return it. */
async function until(condition) {
  for (let tries = 0; tries < 6000; tries += 1) {
    const result = condition()
    if (result) return result
    await sleep(5)
  }
  throw new Error(`this has not happened in 30 s: ${condition}`)
}

/** One round between two hosts, in memory. */
function gossip(initiator, responder) {
  let [message, from, to] = [initiator.initiate(), initiator, responder]
  while (message.length > 0) [message, from, to] = [to.receive(message), to, from]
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
  return (options) => connectTo({ port: server.address().port, host: '127.0.0.1', ...options })
}

/** Make a folder for a test. */
function folder(t) {
  const path = mkdtempSync(join(tmpdir(), 'plasmid-'))
  t.after(() => rmSync(path, { recursive: true, force: true }))
  return path
}

/** The text of a program that calls a function with the package and an argument. */
function programOf(work, argument = null) {
  const path = JSON.stringify(require.resolve('../lib/index.js'))
  return `(${work})(require(${path}), ${JSON.stringify(argument)})`
}

/**
 * Run a function in a process of its own, and wait until this process ends by itself. The function
 * gets the package and an argument. Returns what it has printed.
 */
async function run(work, { argument, flags = [] } = {}) {
  const words = [...flags, '-e', programOf(work, argument)]
  const child = spawn(process.execPath, words, { timeout: 120_000 })
  const [output, errors] = [child.stdout, child.stderr].map((stream) => stream.toArray())
  const [code, signal] = await once(child, 'close')
  const problem = Buffer.concat(await errors).toString()
  assert.equal(`${code ?? signal} ${problem}`, '0 ')
  return Buffer.concat(await output)
    .toString()
    .trim()
}

/** A cluster name that no other test uses, also not on the same machine at the same time. */
const clusterName = (name) => `test-${name}-${process.pid}`

module.exports = { clusterName, folder, gossip, listen, programOf, run, until }
