'use strict'
// Tests the page of `plasmid agent` in Chromium, which is found through $CHROMIUM or $PATH.
// cli/tests/program/agent tests the routes.

const assert = require('node:assert/strict')
const { randomUUID } = require('node:crypto')
const { once } = require('node:events')
const { createServer, request } = require('node:http')
const { test } = require('node:test')
const { startNode, until } = require('./helpers.js')
const {
  edit,
  newPage,
  openPage,
  options,
  press,
  row,
  save,
  start,
  startAgent,
  valueOf,
} = require('./page-helpers.js')

const gone = { state: 'detached' }

test('the page creates, changes and deletes a key, and shows a refusal', options, async (t) => {
  const { node, page } = await start(t)
  await press(page, 'New key')
  await page.locator('#key').fill('k'.repeat(129))
  await valueOf(page).fill('new')
  await press(page, 'Save')
  await page.getByRole('alert').getByText('the limit is 128').waitFor()
  await page.locator('#key').fill('flags/a&b +%')
  await save(page)
  await until(() => String(node.shared.get('flags/a&b +%')) === 'new')

  node.shared.set('flags/a&b +%', 'old')
  await row(page, 'changes', 'set', 'flags/a&b +% = old', 'guest').waitFor()
  await edit(page, 'old')
  await press(page, 'Delete')
  await save(page, 'Delete everywhere?')
  await row(page, 'keys').waitFor(gone)
  await until(() => node.shared.get('flags/a&b +%') === undefined)
})

test('editing keeps every byte of a key and of its value', options, async (t) => {
  const { node, page } = await start(t)
  const cases = [
    ['long', `${'x'.repeat(63)}\n`.repeat(3000), 'text'],
    ['lines', '\ufeff\n a: 1\n\tb: 🦀\n', 'text'],
    ['windows', 'a: 1\r\nb: 2\r\n', 'crlf'],
    ['mixed', 'a\r\nb\nc\r!!', 'base64'],
    ['nul', 'a\0b', 'base64'],
    [Buffer.of(0x6b, 0xff, 0x0a), Buffer.of(0xc3, 0x28, 0xff), 'base64', 'k\\xff\\n'],
  ]
  for (const [key, value, format, shown = key] of cases) {
    node.shared.set(key, value)
    await edit(page, shown)
    assert.equal(await page.getByLabel('Format').inputValue(), format, shown)
    if (format === 'base64') {
      await page.getByLabel('Format').selectOption('text')
      await page.getByText('cannot hold this value exactly').waitFor()
    }
    await valueOf(page).press('ControlOrMeta+End')
    await page.keyboard.type(format === 'base64' ? 'YWJj' : 'abc')
    await save(page)
    await until(() => !node.shared.get(key).equals(Buffer.from(value)))
    assert.deepEqual(node.shared.get(key), Buffer.concat([Buffer.from(value), Buffer.from('abc')]))
  }
})

test('editing keeps a TTL, and does not overwrite a newer value unasked', options, async (t) => {
  const { node, url, page } = await start(t)
  const read = () => fetch(`${url}shared?key=lease`)
  const ttl = 3 * 86_400_000
  node.shared.set('lease', 'first', { ttl })
  await edit(page, 'lease')
  await valueOf(page).fill('mine')

  node.shared.set('lease', 'second', { ttl })
  await page.getByText('The key has a new value.').waitFor()
  await press(page, 'Save')
  await page.getByText('Nothing was written.').waitFor()
  assert.equal(await (await read()).text(), 'second')
  assert.equal(await valueOf(page).inputValue(), 'mine')

  await save(page, 'Overwrite')
  const response = await read()
  assert.equal(await response.text(), 'mine')
  assert.equal(Math.round(response.headers.get('plasmid-ttl-ms') / 86_400_000), 3)
})

test('the page shows members, their keys and problems, all as text', options, async (t) => {
  const html = '<img id=injected src=x>\n\ndata: []'
  const shown = html.replaceAll('\n', '\\n')
  const { cluster, node, page } = await start(t, `${html}id`)
  node.set(`${html}key`, `${html}value`)
  await row(page, 'members', `${shown}id`, 'alive', '127.0.0.1:', '1 key').click()
  await row(page, 'keys', `${shown}key`, `${shown}value`).click()
  await page.getByText(`${html.length + 5} bytes`).waitFor()
  assert.equal(await valueOf(page).inputValue(), `${html}value`)
  assert.equal(await page.locator('#save').isVisible(), false)
  assert.equal(await page.locator('#injected').count(), 0)
  await page.keyboard.press('Escape')

  const { agent } = await startAgent(t, cluster, ['--id', 'other', '--value-bytes', '5000'])
  await page.getByLabel('Problems').getByText('value_bytes').waitFor()
  agent.kill('SIGKILL')
  await row(page, 'members', 'other', 'failed').waitFor()
  await node.close()
  await row(page, 'members', `${shown}id`).waitFor(gone)
  await row(page, 'keys').waitFor(gone)
})

test('behind a proxy, the page recovers from an outage or a restart', options, async (t) => {
  const cluster = randomUUID()
  const node = startNode(t, cluster)
  const first = await startAgent(t, cluster)

  // The proxy serves the page below a path. Without a target, it answers 502.
  let target = first.url
  let refusals = 0
  const proxy = createServer(({ url, headers }, response) => {
    if (!target) return response.writeHead(502).end(`refusal ${++refusals}`)
    const forward = (answer) => answer.pipe(response.writeHead(answer.statusCode, answer.headers))
    request(target + url.replace('/below/', ''), { headers }, forward)
      .on('error', () => response.destroy())
      .end()
  })
  await once(proxy.listen(0, '127.0.0.1'), 'listening')
  t.after(() => proxy.close().closeAllConnections())
  const page = await openPage(t, `http://localhost:${proxy.address().port}/below/`)
  node.shared.set('first', 1)
  await row(page, 'keys', 'first').waitFor()

  target = undefined
  proxy.closeAllConnections()
  await page.getByRole('status').getByText('Disconnected').waitFor()
  node.shared.delete('first')
  node.shared.set('second', 2)
  await until(() => refusals > 0)
  target = first.url
  await row(page, 'keys', 'second').waitFor()
  await row(page, 'keys', 'first').waitFor(gone)

  target = (await startAgent(t, randomUUID(), ['--id', 'successor'])).url
  proxy.closeAllConnections()
  await row(page, 'members', 'successor').waitFor()
  assert.equal(await row(page, 'members').count(), 1)
  assert.equal(await row(page, 'keys').count(), 0)
})

test('a hidden tab gives its connection back, and catches up later', options, async (t) => {
  const { node, page } = await start(t)
  const setHidden = (value) => {
    const { document } = globalThis
    Object.defineProperty(document, 'hidden', { value, configurable: true })
    document.dispatchEvent(new Event('visibilitychange', { bubbles: true }))
  }
  await page.evaluate(setHidden, true)
  await page.getByRole('status').getByText('Disconnected').waitFor()
  node.shared.set('missed', 1)
  await page.evaluate(setHidden, false)
  await row(page, 'keys', 'missed').waitFor()
})

test('a long list has few elements, and works with a keyboard', options, async (t) => {
  const { node, page } = await start(t)
  const name = (number) => `key/${String(number).padStart(4, '0')}`
  for (let step = 0; step < 5000; step += 1) node.shared.set(name((step * 7) % 5000), step)
  await page.locator('#key-count').getByText('5,000').waitFor()
  const names = await row(page, 'keys').locator('.name').allTextContents()
  assert.ok(names.length > 3 && names.length < 50, `${names.length} rows`)
  assert.deepEqual(names, [...names.keys()].map(name))

  await page.locator('#keys').evaluate((list) => list.scrollTo(0, list.scrollHeight / 2))
  await row(page, 'keys', 'key/2502').waitFor()
  // The rows in sight stay there when others disappear above them.
  for (let number = 0; number < 1000; number += 1) node.shared.delete(name(number))
  await page.locator('#key-count').getByText('4,000').waitFor()
  assert.equal(await row(page, 'keys', 'key/2502').count(), 1)

  await page.keyboard.type('/KEY/4')
  await page.getByText('1,000 of 4,000').waitFor()
  for (const key of ['ArrowDown', 'End', 'ArrowUp', 'Enter']) await page.keyboard.press(key)
  await page.getByRole('dialog', { name: 'key/4998' }).waitFor()
})

test('a browser gives the token as a password, and other sites get nothing', options, async (t) => {
  const password = randomUUID()
  const { url } = await startAgent(t, randomUUID(), [], { PLASMID_HTTP_TOKEN: password })
  const page = await openPage(t, url, { httpCredentials: { username: '', password } })
  await page.getByText('Read-only').waitFor()
  assert.equal(await page.locator('#add').isVisible(), false)

  const open = (await startAgent(t, randomUUID())).url
  const site = createServer((_, response) => response.end())
  await once(site.listen(0, '127.0.0.1'), 'listening')
  t.after(() => site.close().closeAllConnections())
  await page.goto(`http://127.0.0.1:${site.address().port}`)
  for (const [method, path] of [
    ['GET', 'changes'],
    ['PUT', 'shared?key=flag'],
    ['DELETE', 'shared?key=flag'],
  ]) {
    const send = ([url, method]) => fetch(url, { method }).then(() => {})
    await assert.rejects(page.evaluate(send, [open + path, method]), /Failed to fetch/)
  }
  assert.equal((await fetch(`${open}shared?key=flag`)).status, 404)
})

/**
 * Whether all the text of a cell is inside the cell, its row and its list. This runs in the page.
 * @param {HTMLElement} cell
 */
function isInSight(cell) {
  const range = cell.ownerDocument.createRange()
  range.selectNodeContents(cell)
  const { top, right, bottom } = range.getBoundingClientRect()
  return [cell, cell.closest('.row'), cell.closest('.list')]
    .map((element) => element.getBoundingClientRect())
    .every((box) => top > box.top - 1 && right < box.right + 1 && bottom < box.bottom + 1)
}

test('a long key is in sight as a whole, on a laptop and on a phone', options, async (t) => {
  const { node, page } = await start(t)
  for (let number = 100; number < 200; number += 1) {
    node.shared.set(`${number}/`.padEnd(number % 3 ? 128 : 0, 'long/'), '')
  }
  await page.getByText('100 keys').waitFor()
  const list = page.locator('#keys')
  const shows = (/** @type {number} */ number) =>
    row(page, 'keys', `${number}/`).locator('.name').evaluate(isInSight)
  for (const width of [1366, 360]) {
    await page.setViewportSize({ width, height: 768 })
    await page.evaluate('new Promise((drawn) => requestAnimationFrame(() => setTimeout(drawn)))')
    await list.press('Home')
    for (let number = 100; number < 110; number += 1) {
      assert.ok(await shows(number), `key ${number} at ${width} pixels`)
      await list.press('ArrowDown')
    }
    await list.evaluate((box) => box.scrollTo(0, box.scrollHeight))
    assert.ok(await shows(199), `the last key at ${width} pixels`)
  }
  await edit(page, '197/')
  assert.match(await page.locator('#editor-title').textContent(), /^197\/.{124}$/)
})

test('a row has the TTL and the time of the write, whatever the clock says', options, async (t) => {
  const { url } = await startAgent(t, randomUUID())
  const put = (query = '') =>
    fetch(`${url}shared?key=banner${query}`, { method: 'PUT', body: 'on' })
  const before = Date.now()
  await put('&ttl=10h')
  const after = Date.now()

  const page = await newPage(t, { timezoneId: 'Asia/Kolkata' })
  await page.clock.setFixedTime(0)
  await page.goto(url)
  const banner = row(page, 'keys', 'banner')
  const [, date, time] = (await banner.getAttribute('title')).match(/ on (\S+) at (\S+)$/)
  const written = Date.parse(`${date}T${time}+05:30`)
  assert.ok(before - 1000 < written && written <= after, `${date} ${time}`)
  assert.deepEqual(await banner.locator('time').allTextContents(), ['10 hours', date])

  await page.clock.setFixedTime(3 * 3_600_000)
  await banner.getByText('7 hours').waitFor()
  await page.clock.setFixedTime(written)
  await banner.getByText(time).waitFor()
  await put('&ttl=20h')
  await banner.getByText('20 hours').waitFor()
  await put()
  await banner.locator('.ttl:empty').waitFor({ state: 'attached' })
})

test('formatting JSON changes only the white space between tokens', options, async (t) => {
  const { node, url, page } = await start(t)
  const text = String.raw`"<b> {a, \"b\": [\u00e9\/]}  \\"`
  const stored = `{"2":[12345678901234567890,1.10,-0,1E999],"1":{ },\t"1":[[],${text}]}\r\n`
  const formatted = `{
  "2": [
    12345678901234567890,
    1.10,
    -0,
    1E999
  ],
  "1": {},
  "1": [
    [],
    ${text}
  ]
}
`
  node.shared.set('limits', stored)
  await edit(page, 'limits')
  await press(page, 'Format JSON')
  assert.equal(await valueOf(page).inputValue(), formatted)
  await save(page)
  const saved = await fetch(`${url}shared?key=limits`)
  assert.equal(await saved.text(), formatted.replaceAll('\n', '\r\n'))

  await press(page, 'New key')
  await valueOf(page).fill('[1 2]')
  await press(page, 'Format JSON')
  assert.equal(await valueOf(page).inputValue(), '[1 2]')
  assert.match(await page.getByRole('alert').textContent(), /not valid JSON/)

  const deep = '['.repeat(500) + ']'.repeat(500)
  await valueOf(page).fill(deep)
  await press(page, 'Format JSON')
  const shown = await valueOf(page).inputValue()
  assert.equal(shown.replace(/\s/g, ''), deep)
  assert.ok(shown.length < 2 * deep.length, `${shown.length} characters`)
})

test('the page asks only before it replaces JSON with other text', options, async (t) => {
  const { node, url, page } = await start(t)
  const read = async () => (await fetch(`${url}shared?key=limits`)).text()
  /** @type {string[]} */
  const questions = []
  page.on('dialog', (dialog) =>
    questions.push(dialog.message()) === 1 ? dialog.dismiss() : dialog.accept(),
  )
  node.shared.set('limits', 'plain')
  for (const value of ['text', 'true', '{"max": 3}']) {
    await edit(page, 'limits')
    await valueOf(page).fill(value)
    await save(page)
  }
  assert.deepEqual(questions, [])

  await edit(page, 'limits')
  await valueOf(page).fill('{"max": 3,')
  await press(page, 'Save')
  await page.getByText('Nothing was written.').waitFor()
  assert.match(questions[0], /not valid JSON: .*position 10/)
  assert.equal(await read(), '{"max": 3}')
  await save(page)
  assert.deepEqual([await read(), questions.length], ['{"max": 3,', 2])

  // Another writer repairs the value while the editor is open.
  await edit(page, 'limits')
  await fetch(`${url}shared?key=limits`, { method: 'PUT', body: '{}' })
  await save(page, 'Overwrite')
  assert.equal(questions.length, 3)
})
