'use strict'
// Tests the playground of the docs site in Chromium.

const assert = require('node:assert/strict')
const { readFileSync } = require('node:fs')
const { join } = require('node:path')
const { test } = require('node:test')
const { DIST, launchChromium, needs, serve } = require('./browser.js')
const { TIMEOUT } = require('./helpers.js')

const FOLDER = join(__dirname, '../../docs/playground')

/** The controls of a page. */
function controls(page) {
  const press = (name) => page.getByRole('button', { name, exact: true }).dispatchEvent('click')
  const choose = (name) => page.getByRole('radio', { name, exact: true }).dispatchEvent('click')
  return {
    press,
    choose,
    /** Run enough steps for everything to arrive. */
    run: () =>
      page.locator('#step').evaluate((button) => {
        for (let count = 0; count < 60; count++) button.click()
      }),
    async set(key, value) {
      await page.locator('#key').fill(key)
      await page.locator('#value').fill(value)
      await page.keyboard.press('Enter')
    },
    /** Return the value that each host has. */
    values: (key) => page.locator('#rows tr', { hasText: key }).locator('td').allTextContents(),
    /** Return the maps in the first message after the last burst. */
    async firstMaps() {
      const lines = await page.locator('#log li').allTextContents()
      return lines[lines.findIndex((line) => line.startsWith('Burst')) - 1].match(/\w(?= ×)/g)
    },
  }
}

test('the playground', needs('chromium'), async (t) => {
  const pages = { '/plasmid.js': readFileSync(join(DIST, 'plasmid.js')) }
  const { url } = await serve(t, FOLDER, pages)
  const page = await (await launchChromium(t)).newPage()
  page.setDefaultTimeout(TIMEOUT)
  const [requests, errors] = [[], []]
  page.on('request', (request) => requests.push(request.url()))
  page.on('pageerror', (error) => errors.push(error))
  page.on('console', (line) => /error|warning/.test(line.type()) && errors.push(line.text()))
  await page.goto(url)
  const { press, choose, run, set, values, firstMaps } = controls(page)
  await press('Pause')
  // Undo the steps before the pause, whose number depends on the speed of the machine.
  await press('Reset')

  await t.test('a write spreads, as text', async () => {
    const markup = '<img src=x>'
    await set(markup, markup)
    assert.deepEqual(await values(markup), [markup, '–', '–', '–', '–'])
    await run()
    assert.deepEqual(await values(markup), Array(5).fill(markup))
    await press('Delete')
    await run()
    assert.deepEqual(await values(markup), [])
    await press('Delete')
    assert.equal(await page.getByRole('alert').textContent(), 'Host a has no such own key.')
  })

  await t.test('cut links stop a write, and healing delivers it', async () => {
    await press('Cut the link between a and e')
    await press('Cut the link between d and e')
    await choose('shared')
    await set('color', 'red')
    await run()
    assert.deepEqual(await values('color'), ['red', 'red', 'red', 'red', '–'])
    assert.equal(await page.getByRole('status').textContent(), 'Behind: e')
    await press('Heal the link between d and e')
    await run()
    assert.deepEqual(await values('color'), Array(5).fill('red'))
    assert.equal(await page.getByRole('status').textContent(), 'All hosts agree')
  })

  await t.test('the ordering decides what arrives first', async () => {
    await press('Burst')
    await run()
    assert.deepEqual(await firstMaps(), ['a'])
    await choose('breadth')
    await press('Burst')
    await run()
    assert.deepEqual(await firstMaps(), ['a', 'b', 'c', 'd'])
    assert.deepEqual(await values('color'), Array(5).fill('red'))
  })

  await t.test('no request leaves the origin', () => {
    assert.ok(requests.includes(`${url}/plasmid.js`))
    const foreign = requests.filter((one) => !one.startsWith(`${url}/`) && !one.startsWith('data:'))
    assert.deepEqual([foreign, errors], [[], []])
  })

  await t.test('without the module, the page says how to build it', async () => {
    await page.goto((await serve(t, FOLDER)).url)
    await page.getByText('make wasm docs').waitFor()
  })
})
