'use strict'
// Runs nginx as a reverse proxy with TLS.

const assert = require('node:assert/strict')
const { execFileSync, spawn } = require('node:child_process')
const { once } = require('node:events')
const { existsSync, readFileSync, writeFileSync } = require('node:fs')
const { createServer } = require('node:net')
const { join } = require('node:path')
const { findProgram } = require('./browser.js')
const { tempDir, until } = require('./helpers.js')

const SELF_SIGN =
  'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=localhost ' +
  '-keyout tls.key -out tls.crt'

/**
 * Return a configuration of nginx that the guide shows.
 * @param {string} name
 */
function documented(name) {
  return readFileSync(join(__dirname, '../../examples/nginx', name), 'utf8')
}

async function freePort() {
  const server = createServer()
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const { port } = server.address()
  await once(server.close(), 'close')
  return port
}

/**
 * Run nginx until the test ends, and return its port.
 * @param {import('node:test').TestContext} t
 * @param {string} agentUrl It replaces `127.0.0.1:8080`, and is also the upstream `backend_pool`.
 * @param {string} locations
 * @returns {Promise<number>}
 */
async function startNginx(t, agentUrl, locations) {
  const cwd = tempDir(t)
  execFileSync(findProgram('openssl'), SELF_SIGN.split(' '), { cwd, stdio: 'pipe' })
  const port = await freePort()
  const temporary = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi']
  const text = `daemon off; master_process off; pid nginx.pid; events {}
    http {
      access_log off; ${temporary.map((kind) => `${kind}_temp_path tmp;`).join(' ')}
      ssl_certificate tls.crt; ssl_certificate_key tls.key;
      upstream backend_pool { server 127.0.0.1:8080; }
      server { listen 127.0.0.1:${port} ssl; ${locations} }
    }`
  writeFileSync(join(cwd, 'nginx.conf'), text.replaceAll('127.0.0.1:8080', new URL(agentUrl).host))
  const nginx = spawn(findProgram('nginx'), ['-p', cwd, '-c', 'nginx.conf', '-e', 'stderr'])
  t.after(() => nginx.kill('SIGKILL'))
  const errors = nginx.stderr.toArray()
  await until(() => existsSync(join(cwd, 'nginx.pid')) || nginx.exitCode !== null)
  if (nginx.exitCode !== null) assert.fail((await errors).join(''))
  return port
}

module.exports = { documented, startNginx }
