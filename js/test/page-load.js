'use strict'
// Measures the page of `plasmid agent` in Chromium, with 200 members. It asserts nothing.
//
//     node js/test/page-load.js [SHARED_KEYS] [OWN_KEYS]

/* global document, requestAnimationFrame */

const { spawn } = require('node:child_process')
const { randomBytes, randomUUID } = require('node:crypto')
const { readFileSync } = require('node:fs')
const { connect } = require('node:net')
const { join } = require('node:path')
const { createInterface } = require('node:readline')
const { setTimeout: sleep } = require('node:timers/promises')
const { chromium } = require('playwright-core')
const { Host, Node } = require('../lib/index.js')
const { gossip } = require('./helpers.js')

const MEMBERS = 200
const WRITES_PER_SECOND = 5000
const PROGRAM = process.env.PLASMID ?? join(__dirname, '../../target/debug/plasmid')
const LARGE = {
  'large/lines': `${'x'.repeat(63)}\n`.repeat(1 << 14),
  'large/one-line': 'x'.repeat(1 << 20),
  'large/binary': randomBytes(1 << 20),
}
const [sharedKeys = 50_000, ownKeys = 0] = process.argv.slice(2).map(Number)

/** Start a node with all keys. The other members are hosts that have gossiped with it once. */
function populate(cluster) {
  const node = new Node(cluster, { sharedKeys: sharedKeys + 1000 })
  for (let number = 2; number < MEMBERS; number += 1) {
    const host = new Host(`web-${number}`, { cluster })
    for (let key = 0; key < ownKeys / (MEMBERS - 2); key += 1) host.set(`shard/${key}`, 'primary')
    const version = host.set('load', number)
    do gossip(host, node)
    while (!(node.maxVersion(host.id) >= version))
  }
  for (let key = 0; key < sharedKeys; key += 1) node.shared.set(`session/${key}`, randomUUID())
  for (const [key, value] of Object.entries(LARGE)) node.shared.set(key, value)
  return node
}

async function time(name, work) {
  const start = performance.now()
  await work()
  console.log(`${name}: ${Math.round(performance.now() - start)} ms`)
}

/** Runs in the page. Returns the times between frames over five seconds. */
async function watchFrames() {
  const frame = () => new Promise(requestAnimationFrame)
  const times = [await frame()]
  while (times.at(-1) - times[0] < 5000) times.push(await frame())
  const gaps = times.slice(1).map((time, index) => Math.round(time - times[index]))
  gaps.sort((a, b) => a - b)
  return `median ${gaps[gaps.length >> 1]} ms, longest ${gaps.at(-1)} ms`
}

/** Runs in the page. Returns the time from typing a filter to the next frame. */
async function timeFilter(value) {
  const start = performance.now()
  Object.assign(document.getElementById('filter'), { value }).dispatchEvent(new Event('input'))
  await new Promise(requestAnimationFrame)
  return `${Math.round(performance.now() - start)} ms`
}

/** Write until the returned function is called. Each tenth write adds a key. */
function flood(node) {
  const start = performance.now()
  let count = 0
  const timer = setInterval(() => {
    for (; count < ((performance.now() - start) * WRITES_PER_SECOND) / 1000; count += 1) {
      if (count % 10 > 0) node.shared.set(`session/${count % sharedKeys}`, count)
      else node.shared.set(`lease/${count}`, count, { ttl: 600_000 })
    }
  }, 10)
  return () => clearInterval(timer)
}

async function measure(page, node, url, pid) {
  const row = (hasText) => page.locator('#keys [role=option]').filter({ hasText })
  const memory = () => readFileSync(`/proc/${pid}/status`, 'utf8').match(/VmRSS:\s*(.*)/)[1]
  await time('load', async () => {
    await page.goto(url)
    await page.getByRole('status').getByText('Live').waitFor({ timeout: 300_000 })
  })
  for (const key of Object.keys(LARGE)) {
    await time(`open ${key}`, async () => {
      await row(key).click()
      await page.getByText('1,048,576 bytes').waitFor()
      await page.evaluate(() => new Promise(requestAnimationFrame))
    })
    await page.keyboard.press('Escape')
  }

  for (const tab of ownKeys > 0 ? ['Own keys', 'Shared keys'] : ['Shared keys']) {
    await page.getByRole('button', { name: tab }).click()
    console.log(`${tab}: ${await page.locator('#key-count').textContent()}`)
    console.log(`filter: ${await page.evaluate(timeFilter, '/123')}`)
    await page.evaluate(timeFilter, '')
  }
  const stop = flood(node)
  console.log(`frames under writes: ${await page.evaluate(watchFrames)}`)
  await time('a write appears under writes', async () => {
    node.shared.set('a marker', 1)
    await row('a marker').waitFor()
  })
  stop()
  await page.locator('#keys').evaluate((list) => list.scrollTo(0, list.scrollHeight))
  await page.requestGC()
  const heap = await page.evaluate(() => performance.memory.usedJSHeapSize)
  console.log(`heap of the page: ${Math.round(heap / 1e6)} MB`)
  console.log(`last row: ${await row('').locator('.name').last().textContent()}`)

  const before = memory()
  const stalled = Array.from({ length: 100 }, () => connect(new URL(url).port, '127.0.0.1').pause())
  for (const socket of stalled) socket.write('GET /changes HTTP/1.1\r\nHost: localhost\r\n\r\n')
  await sleep(15_000)
  console.log(`memory of the agent: ${before}, and with 100 stalled clients ${memory()}`)
  for (const socket of stalled) socket.destroy()
}

async function main() {
  const cluster = randomUUID()
  const node = populate(cluster)
  const flags = ['--cluster', cluster, '--http', '0', '--shared-keys', `${sharedKeys + 1000}`]
  const agent = spawn(PROGRAM, ['agent', ...flags], { stdio: ['ignore', 'pipe', 'ignore'] })
  process.on('exit', () => agent.kill())
  let url
  for await (const line of createInterface(agent.stdout))
    if ((url = line.match(/http:\S+/)?.[0])) break
  const count = async () =>
    (await (await fetch(`${url}metrics`)).text()).match(/"shared"} (\d+)/)[1]
  while ((await count()) < sharedKeys + Object.keys(LARGE).length) await sleep(500)

  const executablePath = process.env.CHROMIUM ?? '/usr/bin/chromium'
  const browser = await chromium.launch({ executablePath, args: ['--enable-precise-memory-info'] })
  await measure(await browser.newPage(), node, url, agent.pid)
  await browser.close()
  await node.close()
  process.exit()
}

main()
