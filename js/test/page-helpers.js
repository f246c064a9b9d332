'use strict'
// Helpers for the tests of the agent's page. The tests of one file share one Chromium.

const assert = require('node:assert/strict')
const { spawn } = require('node:child_process')
const { randomUUID } = require('node:crypto')
const { join } = require('node:path')
const { createInterface } = require('node:readline')
const { after, before } = require('node:test')
const { chromium } = require('playwright-core')
const { findProgram, needs } = require('./browser.js')
const { TIMEOUT, startNode } = require('./helpers.js')

const PROGRAM = join(__dirname, '../../target/debug/plasmid')
const executablePath = findProgram('chromium')
const options = needs('chromium')

let browser
before(async () => {
  if (!options.skip) browser = await chromium.launch({ executablePath, timeout: TIMEOUT })
})
after(() => browser?.close())

async function startAgent(t, cluster, flags = ['--allow-writes'], env = {}) {
  const all = ['agent', '--cluster', cluster, '--http', '0', ...flags]
  const agent = spawn(PROGRAM, all, { env, stdio: ['ignore', 'pipe', 'pipe'] })
  const log = []
  createInterface(agent.stderr).on('line', (line) => log.push(line))
  t.after(() => agent.kill())
  for await (const line of createInterface(agent.stdout)) {
    const [url] = line.match(/http:\S+/) ?? []
    if (url) return { agent, log, url }
  }
  throw new Error('the agent has not started')
}

/** Open a tab. The test fails if the page throws, or violates its content security policy. */
async function newPage(t, settings) {
  const page = await browser.newPage(settings)
  page.setDefaultTimeout(TIMEOUT)
  const errors = []
  page.on('pageerror', (error) => errors.push(error))
  page.on('console', (line) => /Security Policy/.test(line.text()) && errors.push(line.text()))
  t.after(async () => {
    await page.close()
    assert.deepEqual(errors, [])
  })
  return page
}

/** Open the page of an agent, and wait until it is live. */
async function openPage(t, url, settings) {
  const page = await newPage(t, settings)
  await page.goto(url)
  await page.getByRole('status').getByText('Live').waitFor()
  return page
}

/** Start a node, an agent and its page. */
async function start(t, id = 'guest') {
  const cluster = randomUUID()
  const node = startNode(t, cluster, { id, encoding: 'buffer' })
  const { url } = await startAgent(t, cluster)
  return { cluster, node, url, page: await openPage(t, url) }
}

/** Locate the rows of a list that contain all of `texts`. */
function row(page, list, ...texts) {
  const rows = page.locator(`#${list} [role=option]`)
  return texts.reduce((rows, hasText) => rows.filter({ hasText }), rows)
}

const press = (page, name) => page.getByRole('button', { name, exact: true }).click()
const valueOf = (page) => page.getByLabel('Value')

async function edit(page, key) {
  await row(page, 'keys', key).click()
  await page.locator('#save:enabled').waitFor()
}

async function save(page, button = 'Save') {
  await press(page, button)
  await page.locator('dialog').waitFor({ state: 'hidden' })
}

module.exports = { edit, newPage, openPage, options, press, row, save, start, startAgent, valueOf }
