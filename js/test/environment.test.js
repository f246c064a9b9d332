'use strict'
// Tests of `Node.fromEnv`.

const assert = require('node:assert/strict')
const { once } = require('node:events')
const { test } = require('node:test')
const { Worker } = require('node:worker_threads')
const { Node } = require('../lib/index.js')
const { clusterName, programOf, warningsOf } = require('./helpers.js')

const cluster = clusterName('environment')

/** Replace all variables of plasmid. */
function setVariables(variables) {
  for (const name in process.env) if (name.startsWith('PLASMID_')) delete process.env[name]
  Object.assign(process.env, variables)
}

/** Close a node, and return its cluster and its id. */
async function identify(node) {
  const { cluster, id } = node.report()
  await node.close()
  return [cluster, id]
}

test('variables override the defaults, unless they are empty', async () => {
  setVariables({ PLASMID_CLUSTER: cluster, PLASMID_ID: '', PLASMID_KEY_BYTES: '3' })
  const node = Node.fromEnv('default', { id: 'a', keyBytes: 100, encoding: 'json' })
  node.set('on', false)
  assert.equal(node.get('on'), false)
  assert.throws(() => node.set('long', 1), { limit: 'keyBytes', max: 3 })
  assert.deepEqual(await identify(node), [cluster, 'a'])
})

test('the cluster and the defaults are optional', async () => {
  setVariables({ PLASMID_ID: 'a' })
  assert.throws(() => Node.fromEnv(), { code: 'ERR_PLASMID_ADDRESS', message: /PLASMID_CLUSTER/ })
  const warnings = await warningsOf(async () => {
    for (const given of [cluster, Buffer.from(cluster), { cluster }]) {
      assert.deepEqual(await identify(Node.fromEnv(given)), [cluster, 'a'])
    }
  })
  assert.deepEqual(warnings, [])
  setVariables({ PLASMID_CLUSTER: cluster })
  assert.deepEqual(await identify(Node.fromEnv({ id: 'b' })), [cluster, 'b'])
  assert.deepEqual(await identify(Node.fromEnv(undefined, { id: 'c' })), [cluster, 'c'])
  assert.throws(() => Node.fromEnv({}, {}), { message: /^the name of the cluster must be/ })
  assert.throws(() => Node.fromEnv(cluster, 'b'), { message: /^options must be an object/ })
})

test('an error names the invalid variable, which the constructor does not read', async () => {
  for (const name of ['PLASMID_EVICT_AFTER_MS', 'PLASMID_SECRETS', 'PLASMID_SECRET']) {
    setVariables({ [name]: 'soon' })
    assert.throws(() => Node.fromEnv(cluster), {
      name: 'RangeError',
      message: new RegExp(`^${name}\\b`),
    })
    assert.deepEqual(await identify(new Node(cluster, { id: 'a' })), [cluster, 'a'])
  }
})

test('a Worker reads its own variables', async () => {
  setVariables({ PLASMID_ID: 'main' })
  const program = programOf(({ Node }) => {
    require('node:worker_threads').parentPort.postMessage(Node.fromEnv().id)
  })
  const env = { PLASMID_CLUSTER: cluster, PLASMID_ID: 'worker' }
  assert.deepEqual(await once(new Worker(program, { eval: true, env }), 'message'), ['worker'])
})
