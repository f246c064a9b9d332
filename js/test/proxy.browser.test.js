'use strict'
// Tests the agent behind nginx, with the set-ups of the guide and with the usual mistakes.
// Chromium resolves each name below `localhost` by itself. `make test` leaves this file out.

const assert = require('node:assert/strict')
const { randomUUID } = require('node:crypto')
const { existsSync } = require('node:fs')
const { test } = require('node:test')
const { DIST, needs, serve } = require('./browser.js')
const { until } = require('./helpers.js')
const { documented, startNginx } = require('./nginx.js')
const { newPage, openPage, press, row, save, startAgent, valueOf } = require('./page-helpers.js')

const options = needs('chromium')
options.skip ||= needs('nginx').skip || needs('openssl').skip

const TLS = { ignoreHTTPSErrors: true }
const PAGE = documented('page.conf')
const WITHOUT_HOST = PAGE.replace(/proxy_set_header Host .*/, '')
const MARKUP = `location /plasmid/changes {
  proxy_pass http://127.0.0.1:8080/changes; proxy_set_header Origin <b>;
}`

test('the documented proxy serves the page by name and by address', options, async (t) => {
  const password = randomUUID()
  const flags = ['--allow-writes', '--http-host', 'ops.localhost']
  const { url, log } = await startAgent(t, randomUUID(), flags, { PLASMID_HTTP_TOKEN: password })
  const port = await startNginx(t, url, PAGE)
  const settings = { ...TLS, httpCredentials: { username: '', password } }
  for (const host of ['ops.localhost', '127.0.0.1']) {
    const page = await openPage(t, `https://${host}:${port}/plasmid`, settings)
    await press(page, 'New key')
    await page.locator('#key').fill(`from/${host}`)
    await valueOf(page).fill('saved')
    await save(page)
    await row(page, 'keys', `from/${host}`, 'saved').waitFor()
    assert.equal(await page.getByRole('alert').count(), 0)
  }
  assert.doesNotMatch(log.join('\n'), /Refused/)
})

for (const [mistake, locations, host, refused] of [
  ['an unknown name', PAGE, 'ops.localhost', "host 'ops.localhost:PORT'"],
  ['the default Host', WITHOUT_HOST, 'ops.localhost', "origin 'https://ops.localhost:PORT'"],
  ['no port', PAGE.replace('$http_host', '$host'), '127.0.0.1', "origin 'https://127.0.0.1:PORT'"],
  [
    'an upstream block',
    WITHOUT_HOST.replace('127.0.0.1:8080', 'backend_pool'),
    'localhost',
    "host 'backend_pool'",
  ],
  ['markup as the origin of the stream', PAGE + MARKUP, 'localhost', "origin '<b>'"],
]) {
  test(`the page and the log name what is refused: ${mistake}`, options, async (t) => {
    const { url, log } = await startAgent(t, randomUUID())
    const port = await startNginx(t, url, locations)
    const page = await newPage(t, TLS)
    await page.goto(`https://${host}:${port}/plasmid/`)
    const text = `Refused the ${refused.replace('PORT', port)}.`
    await page.getByText(text).waitFor()
    assert.match(await page.getByText(text).textContent(), /--http-host/)
    await until(() => log.some((line) => line.includes(text)))
  })
}

test('the page shows an error of a proxy until the proxy works again', options, async (t) => {
  const { url } = await startAgent(t, randomUUID())
  const page = await newPage(t)
  await page.route('**/changes?*', (route) => route.fulfill({ status: 502 }))
  await page.goto(url)
  assert.equal(await page.getByRole('alert').textContent(), 'HTTP error 502.')
  await page.unrouteAll()
  await page.getByRole('status').getByText('Live').waitFor()
  assert.equal(await page.getByRole('alert').count(), 0)
})

test('the documented proxy serves followers, and the log explains refusals', options, async (t) => {
  if (!existsSync(DIST)) return t.skip('SKIPPED: run "make wasm" to build the browser module')
  const site = await serve(t, DIST, { '/index.html': '' })
  const flags = ['--allow-writes', '--publish', 'flags/', '--allow-origin', site.url]
  const { url, log } = await startAgent(t, randomUUID(), flags)
  await fetch(`${url}shared?key=flags/sale`, { method: 'PUT', body: 'on' })
  const locations = documented('follow.conf')
  const right = await startNginx(t, url, locations)
  const wrong = await startNginx(t, url, locations.replace(/proxy_set_header Upgrade .*/, ''))
  const page = await newPage(t, TLS)
  const follow = async (/** @type {string} */ origin, /** @type {number} */ port) => {
    await page.goto(origin)
    await page.evaluate(`import('/plasmid.js').then(({ follow }) => {
      window.flags = follow('wss://shop.localhost:${port}/follow')
    })`)
  }

  await follow(site.url, right)
  await page.waitForFunction(`flags.get('flags/sale') === 'on'`)
  await follow(site.url, wrong)
  await until(() => log.some((line) => line.includes('Upgrade and Connection')))
  const other = site.url.replace('127.0.0.1', 'other.localhost')
  await follow(other, right)
  await until(() => log.some((line) => line.endsWith(`no --allow-origin names ${other}`)))
  assert.equal((await page.goto(`https://localhost:${right}/shared?key=flags/sale`)).status(), 404)
})
