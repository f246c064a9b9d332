'use strict'
// Runs examples/tabs from end to end: a writer in Python, a server in Node.js, and a tab.

const assert = require('node:assert/strict')
const { spawnSync } = require('node:child_process')
const { once } = require('node:events')
const { join, resolve } = require('node:path')
const { test } = require('node:test')
const { launchChromium, needs } = require('./browser.js')
const { ROOT, installExamples } = require('./follow-example.js')
const { TIMEOUT } = require('./helpers.js')

const python = join(resolve(ROOT, process.env.VENV ?? '.venv'), 'bin/python')
const hasPackage = spawnSync(python, ['-c', 'from plasmid import Node']).status === 0
const options = needs('chromium')
options.skip ||= !hasPackage && 'SKIPPED: run "make extension" to build the Python package'

test('a flag from Python appears in a tab, also after the server restarts', options, async (t) => {
  const { start, startServer } = installExamples(t)
  const writer = start(python, 'write.py').stdin
  const [{ child, url }, browser] = await Promise.all([
    startServer('server.mjs'),
    launchChromium(t),
  ])
  const page = await browser.newPage()
  page.setDefaultTimeout(TIMEOUT)
  const errors = []
  page.on('pageerror', (error) => errors.push(error))
  const shows = (id, text) =>
    page.waitForFunction(`document.getElementById('${id}').textContent === ${JSON.stringify(text)}`)
  await page.goto(url.href)
  await shows('status', 'live')

  writer.write('sale on\nbanner <b>new</b>\n')
  await shows('flags', 'flags/banner is <b>new</b>\nflags/sale is on')
  await page.evaluate(`{
    window.shown = new Set()
    const flags = document.getElementById('flags')
    new MutationObserver(() => shown.add(flags.textContent)).observe(flags, { childList: true })
  }`)

  child.kill('SIGKILL')
  await once(child, 'exit')
  await page.locator('#status', { hasText: `ws://${url.host}/flags: ` }).waitFor()
  writer.write('banner\ntheme dark\n')
  await startServer('server.mjs', { PORT: url.port })
  await shows('flags', 'flags/sale is on\nflags/theme is dark')
  await shows('status', 'live')
  // The new server started without keys, but the tab must never have seen that.
  for (const text of await page.evaluate('[...shown]')) assert.match(text, /sale is on/)

  writer.write('sale off\n')
  await shows('flags', 'flags/sale is off\nflags/theme is dark')
  assert.deepEqual(errors, [])
})
