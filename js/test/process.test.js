'use strict'
// Tests of loading the package, and of how processes and worker threads exit with open hosts,
// streams and nodes. `exit.test.js` checks that the nodes leave the cluster.

const assert = require('node:assert/strict')
const { execFileSync } = require('node:child_process')
const { once } = require('node:events')
const { cpSync, readFileSync, writeFileSync } = require('node:fs')
const { wrap } = require('node:module')
const { dirname, join } = require('node:path')
const { test } = require('node:test')
const { createContext, runInContext } = require('node:vm')
const { Worker } = require('node:worker_threads')
const { DurableState, Host, Node } = require('../lib/index.js')
const { TIMEOUT, clusterName, programOf, run, startNode, tempDir, until } = require('./helpers.js')

test('a process ends by itself with open streams and a listener', async () => {
  const output = await run(async (plasmid) => {
    const [p, q] = [new plasmid.Host('p'), new plasmid.Host('q')]
    p.on('change', ({ key, value }) => key && console.log(key, value))
    const stream = p.createStream({ end: false })
    stream.pipe(q.exchange()).pipe(stream)
    q.set('key', 'value')
    stream.gossip()
  })
  assert.equal(output, 'key value')
})

test('a process ends by itself with an open file, and loses no writes', async (t) => {
  const path = join(tempDir(t), 'state')
  await run(async (plasmid, path) => {
    const host = new plasmid.Host(1, { state: new plasmid.DurableState(path) })
    host.set('a', 'x')
    await host.promises.set('b', 'y')
  }, path)
  const host = new Host(1, { state: new DurableState(path) })
  assert.deepEqual(host.entries(), [
    ['a', 'x'],
    ['b', 'y'],
  ])
  host.close()
})

test('a loop over the changes of a node keeps the process running', async (t) => {
  const cluster = clusterName('loop')
  const node = startNode(t, cluster, { id: 'parent' })
  const output = run(async (plasmid, cluster) => {
    const node = new plasmid.Node(cluster, { id: 'child' })
    for await (const { key } of node.changes()) if (key === 'last') break
    console.log(node.get('last', { participant: 'parent' }))
  }, cluster)
  await until(() => node.status('child') === 'present')
  node.set('last', 'value')
  assert.equal(await output, 'value')
})

/** Start a worker that uses hosts, streams and a node. If `waits`, it runs until terminated. */
function startWorker(number, waits) {
  const work = (plasmid, { cluster, waits }) => {
    const { parentPort } = require('node:worker_threads')
    const [p, q] = [new plasmid.Host('p'), new plasmid.Host('q')]
    q.set('key', 'value')
    const stream = p.createStream()
    stream.pipe(q.exchange()).pipe(stream)
    const open = p.createStream({ end: false })
    open.pipe(q.exchange()).pipe(open)
    const node = new plasmid.Node(cluster)
    node.set('key', 'value')
    if (waits) {
      for (const host of [p, node]) host.waitSeen({ version: 99 })
      node.on('change', () => {})
    }
    stream.on('close', () => parentPort.postMessage(p.get('key', { participant: 'q' })))
  }
  const cluster = clusterName(`thread-${number}`)
  return new Worker(programOf(work, { cluster, waits }), { eval: true })
}

test('worker threads end, and the process survives', async () => {
  const threads = [1, 2, 3].map((number) => startWorker(number, false))
  const ends = Promise.all(threads.map((thread) => once(thread, 'exit')))
  const values = await Promise.all(threads.map((thread) => once(thread, 'message')))
  assert.deepEqual(values, Array(3).fill(['value']))
  assert.deepEqual(await ends, Array(3).fill([0]))
})

test('worker threads can be terminated while they wait, and the process survives', async () => {
  const threads = [4, 5, 6].map((number) => startWorker(number, true))
  await Promise.all(threads.map((thread) => once(thread, 'message')))
  await Promise.all(threads.map((thread) => thread.terminate()))
  assert.equal(new Host().set('key', 'value'), 1)
})

test('import and require give the same classes', async () => {
  const imported = await import('plasmid')
  const required = require('plasmid')
  for (const [name, value] of Object.entries(required)) assert.equal(imported[name], value, name)
  assert.equal(imported.Host, Host)
  assert.equal(imported.default, required)
})

test('without an addon for the platform, the error explains how to build one', (t) => {
  const copy = join(tempDir(t), 'lib')
  cpSync(join(__dirname, '../lib'), copy, { recursive: true })
  assert.throws(() => require(copy), {
    name: 'PlasmidError',
    code: 'ERR_PLASMID_PLATFORM',
    message: /Cannot find module.*make js/,
  })
})

test('with permissions, the package needs --allow-addons, and the error says so', async () => {
  const isStable = process.allowedNodeEnvironmentFlags.has('--permission')
  const flags = [
    isStable ? '--permission' : '--experimental-permission',
    '--allow-fs-read=*',
    '--no-warnings',
  ]
  const work = (plasmid, name) => console.log(new plasmid.Node(name, { id: 'a', listen: '' }).id)
  const start = (flags) => run(work, clusterName('permissions'), flags)
  await assert.rejects(start(flags), ({ actual }) => actual.includes('with --allow-addons'))
  assert.equal(await start([...flags, '--allow-addons']), 'a')
})

test('errors are converted in a separate VM context, as under Jest', () => {
  const context = createContext({ Buffer, TextDecoder, TextEncoder, crypto, process })
  const modules = {}
  const loadFrom = (folder) => (name) => {
    const path = name.startsWith('.') ? join(folder, name) : name
    if (!path.endsWith('.js')) return require(path)
    if (!modules[path]) {
      const module = (modules[path] = { exports: {} })
      const define = runInContext(wrap(readFileSync(path, 'utf8')), context)
      define(module.exports, loadFrom(dirname(path)), module, path, dirname(path))
    }
    return modules[path].exports
  }
  const host = new (loadFrom(__dirname)('../lib/host.js').Host)(1)
  assert.throws(() => host.initiate(1), { code: 'ERR_PLASMID_BUDGET', needed: 512 })
})

test('a process ends when the last listener of its node is removed', () =>
  run((plasmid, cluster) => {
    const node = new plasmid.Node(cluster).on('change', () => {})
    setTimeout(() => node.removeAllListeners(), 20)
  }, clusterName('listener')))

test('a worker thread that is terminated while it waits releases its file', async (t) => {
  const [cluster, path] = [clusterName('release'), join(tempDir(t), 'state')]
  const work = (plasmid, { cluster, path }) => {
    const node = new plasmid.Node(cluster, { path })
    node.set('key', 'value')
    node.waitJoined()
    node.waitSeen()
    require('node:worker_threads').parentPort.postMessage('waiting')
  }
  const thread = new Worker(programOf(work, { cluster, path }), { eval: true })
  await once(thread, 'message')
  await thread.terminate()
  const node = new Node(cluster, { path })
  assert.equal(node.get('key'), 'value')
  await node.close()
})

test('the workers of node:cluster share a flag', async (t) => {
  const work = async (plasmid, name) => {
    const cluster = require('node:cluster')
    if (cluster.isPrimary) {
      for (const ROLE of ['reader', 'writer']) cluster.fork({ ROLE })
      return cluster.once('exit', () => cluster.disconnect())
    }
    const node = new plasmid.Node(name)
    if (process.env.ROLE === 'writer') return node.shared.set('flag', 'on')
    for await (const { key } of node.changes()) if (key === 'flag') break
    console.log(node.shared.get('flag'))
    cluster.worker.disconnect()
  }
  const path = join(tempDir(t), 'server.js')
  writeFileSync(path, programOf(work, clusterName('workers')))
  assert.equal(String(execFileSync(process.execPath, [path], { timeout: TIMEOUT })), 'on\n')
})
