'use strict'

const assert = require('node:assert/strict')
const { execFileSync, spawn } = require('node:child_process')
const { join } = require('node:path')
const { test } = require('node:test')
const { startNode } = require('./helpers.js')

const example = (name) => join(__dirname, '../../examples', name)

test('two hosts learn from each other in one round', () => {
  const printed = execFileSync(process.execPath, [example('two_hosts.mjs')], { encoding: 'utf8' })
  assert.equal(printed, "a knows that b's shape is round\nb knows that a's color is red\n")
})

test('a member prints what another one writes', async (t) => {
  const cluster = `member-${process.pid}`
  const member = spawn(process.execPath, [example('member.mjs'), cluster, 'on'])
  t.after(() => member.kill())
  const node = startNode(t, cluster, { id: 'writer' })
  node.set('color', 'red')
  // The lines can come in any order.
  let printed = ''
  const lines = ['writer: color is red\n', ': load is 17\n', ': sale is on\n']
  for await (const chunk of member.stdout) {
    printed += chunk
    if (lines.every((line) => printed.includes(line))) return
  }
  assert.fail(printed)
})
