'use strict'
// Tests `examples/page.mjs` in Chromium, which is found through $CHROMIUM or $PATH.

const assert = require('node:assert/strict')
const { spawn } = require('node:child_process')
const { randomUUID } = require('node:crypto')
const { once } = require('node:events')
const { existsSync } = require('node:fs')
const { createServer, get } = require('node:http')
const { join } = require('node:path')
const { createInterface } = require('node:readline')
const { after, before, test } = require('node:test')
const { chromium } = require('playwright-core')
const { Node } = require('../lib/index.js')

const PROGRAM = join(__dirname, '../../examples/page.mjs')
const directories = (process.env.PATH ?? '').split(':')
const executablePath =
  process.env.CHROMIUM ??
  directories.map((directory) => join(directory, 'chromium')).find(existsSync)
const options = {
  skip: !executablePath && 'SKIPPED: install chromium, or set CHROMIUM to its path',
  timeout: 120_000,
}

let browser
before(async () => {
  if (!options.skip) browser = await chromium.launch({ executablePath })
})
after(() => browser?.close())

/** Start the example server, and open its page in the browser. */
async function open(t, cluster) {
  const server = spawn(process.execPath, [PROGRAM, cluster], {
    stdio: ['ignore', 'pipe', 'inherit'],
  })
  t.after(() => server.kill())
  const [address] = await once(createInterface(server.stdout), 'line')
  const page = await browser.newPage()
  t.after(() => page.close())
  await page.goto(address)
  return { server, address, page }
}

/** Locate the member or shared key whose element contains all of `texts`. */
function item(page, ...texts) {
  const items = page.locator('#members section, #shared-keys li')
  return texts.reduce((items, hasText) => items.filter({ hasText }), items)
}

const gone = { state: 'detached' }

test(
  'a flag that is written on one page appears on the page of another process',
  options,
  async (t) => {
    const cluster = randomUUID()
    const [a, b] = await Promise.all([open(t, cluster), open(t, cluster)])
    await a.page.getByLabel('Key').fill('flags/checkout')
    await a.page.getByLabel('Value').fill('new')
    await a.page.getByRole('button', { name: 'Set' }).click()
    await item(b.page, 'flags/checkout', 'new').waitFor()

    await b.page.getByText('flags/checkout').click()
    await b.page.getByLabel('Value').fill('old')
    await b.page.getByRole('button', { name: 'Set' }).click()
    await item(a.page, 'flags/checkout', 'old').waitFor()

    await b.page.getByText('Delete').click()
    await item(a.page, 'flags/checkout').waitFor(gone)
  },
)

test('a page shows which members are alive', options, async (t) => {
  const cluster = randomUUID()
  const [a, b] = await Promise.all([open(t, cluster), open(t, cluster)])
  const node = new Node(cluster, { id: 'guest' })
  node.set('load', 17)
  await item(a.page, 'guest', 'alive', 'load', '17').waitFor()
  await node.close()
  await item(a.page, 'guest').waitFor(gone)

  await item(a.page, b.address, 'alive').waitFor()
  b.server.kill('SIGKILL')
  await item(a.page, b.address, 'failed').waitFor()
})

test('a page that was disconnected resumes from its cursor', options, async (t) => {
  const cluster = randomUUID()
  const { address, page } = await open(t, cluster)
  const node = new Node(cluster)
  t.after(() => node.close())

  // A proxy between the browser and the server lets the test break the connection.
  const proxy = createServer(({ url, headers }, response) => {
    get(address + url, { headers }, (answer) => {
      answer.pipe(response.writeHead(answer.statusCode, answer.headers))
    })
  })
  const listen = (port) => once(proxy.listen(port, '127.0.0.1'), 'listening')
  const disconnect = () => proxy.close().closeAllConnections()
  t.after(disconnect)
  await listen(0)
  const { port } = proxy.address()
  await page.goto(`http://localhost:${port}`)
  node.shared.set('first', 1)
  await item(page, 'first').waitFor()

  disconnect()
  await page.getByText('Disconnected').waitFor()
  node.shared.delete('first')
  node.shared.set('second', 2)
  await node.waitSeen()
  await listen(port)
  await item(page, 'second').waitFor()
  // The page receives this delete only if it resumed from its cursor.
  await item(page, 'first').waitFor(gone)
})

test('HTML in ids, keys and values is displayed as text', options, async (t) => {
  const cluster = randomUUID()
  const { page } = await open(t, cluster)
  const html = '<img src=x onerror="document.body.remove()">'
  const node = new Node(cluster, { id: `${html}id` })
  t.after(() => node.close())
  node.set(`${html}key`, `${html}value`)
  node.shared.set(`${html}shared key`, `${html}shared value`)
  await item(page, `${html}id`, `${html}key`, `${html}value`).waitFor()
  await item(page, `${html}shared key`, `${html}shared value`, `${html}id`).waitFor()
  assert.equal(await page.locator('img').count(), 0)
})

test('other sites can neither read nor write', options, async (t) => {
  const { address } = await open(t, randomUUID())
  const site = await browser.newPage()
  t.after(() => site.close())
  for (const [method, path] of [
    ['GET', '/changes'],
    ['PUT', '/shared?key=flag'],
    ['DELETE', '/shared?key=flag'],
  ]) {
    const send = ([url, method]) => fetch(url, { method }).then(() => {})
    await assert.rejects(site.evaluate(send, [address + path, method]), /Failed to fetch/)
  }

  // DNS rebinding: an attacker's domain can resolve to this address, so `Host` must be checked.
  const [response] = await once(get(address, { headers: { host: 'example.com' } }), 'response')
  assert.equal(response.statusCode, 403)
})

test('odd requests and long values do not stop the server', options, async (t) => {
  const { address, page } = await open(t, randomUUID())
  for (const id of ['', 'no cursor']) {
    const { body, status } = await fetch(`${address}/changes`, { headers: { 'last-event-id': id } })
    assert.equal(status, 200)
    await body.cancel()
  }
  const put = (length) =>
    fetch(`${address}/shared?key=long`, { method: 'PUT', body: 'x'.repeat(length) })
  assert.equal((await put(1_100_000)).status, 413)
  assert.equal((await put(1_000_000)).status, 200)
  assert.equal(await page.locator('#shared-keys .value').textContent(), `${'x'.repeat(1000)}…`)
})
