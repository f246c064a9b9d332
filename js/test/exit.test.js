'use strict'

const assert = require('node:assert/strict')
const { spawn } = require('node:child_process')
const { randomUUID } = require('node:crypto')
const { test } = require('node:test')
const { startNode } = require('./helpers.js')

for (const [name, end] of [
  ['that calls process.exit()', 'process.exit()'],
  ['that has nothing more to do', ''],
  ['that fails', 'throw new Error("as planned")'],
]) {
  test(`the nodes of a process ${name} leave the cluster`, async (t) => {
    const cluster = randomUUID()
    const node = startNode(t, cluster)
    const program = `
      const { Node } = require('./lib/index.js')
      const nodes = [new Node('${cluster}'), new Node('${cluster}')]
      Promise.all(nodes.map((node) => node.waitReady())).then(() => { ${end} })`
    spawn(process.execPath, ['-e', program], { cwd: `${__dirname}/..`, stdio: 'ignore' })
    let left = 0
    for await (const { kind } of node.changes()) {
      assert.notEqual(kind, 'fail')
      if (kind === 'leave' && ++left === 2) break
    }
  })
}
