'use strict'
// Runs the programs of examples/tabs as a user would: in a folder that has plasmid and ws.

const { spawn } = require('node:child_process')
const { once } = require('node:events')
const { cpSync, mkdirSync, symlinkSync } = require('node:fs')
const { dirname, join } = require('node:path')
const { clusterName, tempDir } = require('./helpers.js')

const ROOT = join(__dirname, '../..')

/** Install the examples until the test `t` ends. Returns functions that start them. */
function installExamples(t) {
  const cwd = tempDir(t)
  const cluster = clusterName('tabs')
  cpSync(join(ROOT, 'examples/tabs'), cwd, { recursive: true })
  mkdirSync(join(cwd, 'node_modules'))
  symlinkSync(join(ROOT, 'js'), join(cwd, 'node_modules/plasmid'))
  symlinkSync(dirname(require.resolve('ws')), join(cwd, 'node_modules/ws'))

  function start(program, file, variables = {}) {
    const env = { ...process.env, PLASMID_CLUSTER: cluster, ...variables }
    const child = spawn(program, [file], { cwd, env, stdio: ['pipe', 'pipe', 'inherit'] })
    t.after(() => child.kill('SIGKILL'))
    return child
  }

  /** Start a server, and wait until it listens. */
  async function startServer(file, variables) {
    const child = start(process.execPath, file, { PORT: '0', ...variables })
    const [line] = await once(child.stdout, 'data')
    return { child, url: new URL(String(line).trim()) }
  }

  return { start, startServer }
}

module.exports = { ROOT, installExamples }
