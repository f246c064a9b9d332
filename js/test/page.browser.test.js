'use strict'
// Tests how the agent's page shows long keys, times and JSON. `make test` leaves this file out.

const assert = require('node:assert/strict')
const { randomUUID } = require('node:crypto')
const { test } = require('node:test')
const {
  edit,
  newPage,
  options,
  press,
  row,
  save,
  start,
  startAgent,
  valueOf,
} = require('./page-helpers.js')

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
