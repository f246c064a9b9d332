// Measures the browser module: its size, its start, and its calls beside the native addon.
// `make bench ONLY=wasm` runs this.

import { readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { gzipSync } from 'node:zlib'
import { prepareCalls } from './calls.mjs'

const HERE = fileURLToPath(new URL('.', import.meta.url))
const ROOT = join(HERE, '../../..')
const require = createRequire(join(ROOT, 'js/'))
const { DIST, launchChromium, serve } = require('./test/browser.js')

const MODULE = readFileSync(join(DIST, 'plasmid.js'))

/** @type {Parameters<typeof prepareCalls>[1][]} */
const SHAPES = [
  { keys: 1000, bytes: 16, encoding: 'utf8' },
  { keys: 100_000, bytes: 16, encoding: 'utf8' },
  { keys: 1000, bytes: 100, encoding: 'utf8' },
  { keys: 1000, bytes: 1000, encoding: 'utf8' },
  { keys: 1000, bytes: 10_000, encoding: 'utf8' },
  { keys: 1000, bytes: 16, encoding: 'buffer' },
  { keys: 1000, bytes: 1000, encoding: 'buffer' },
]

/** @type {(() => unknown)[]} */
const cleanups = []
const scope = { after: (/** @type {() => unknown} */ cleanup) => cleanups.push(cleanup) }
const browser = await launchChromium(scope)

/** @param {unknown[]} cells */
const printRow = (...cells) => console.log(`| ${cells.join(' | ')} |`)

/** @param {string[]} names */
function printHead(...names) {
  console.log()
  printRow(...names)
  printRow(...names.map(() => '---'))
}

/** Open an empty page that can import the module and the workloads. */
async function openPage() {
  const { url } = await serve(scope, HERE, { '/index.html': '', '/plasmid.js': MODULE })
  const page = await browser.newPage()
  await page.goto(url)
  return page
}

/**
 * Let the contestants take turns, so that all meet the same noise. Returns their results.
 * @param {number} rounds
 * @param {(() => any)[]} contestants
 * @returns {Promise<Record<string, number>[][]>}
 */
async function takeTurns(rounds, contestants) {
  /** @type {Record<string, number>[][]} */
  const results = contestants.map(() => [])
  for (let round = 0; round < rounds; round += 1) {
    for (const [at, run] of contestants.entries()) results[at].push(await run())
  }
  return results
}

/**
 * @param {Record<string, number>[]} results
 * @param {string} name
 */
const best = (results, name) => Math.min(...results.map((result) => result[name]))

/** @param {any} page */
const roundIn = (page) => () => page.evaluate('round()')

async function size() {
  const start = async () => {
    const page = await openPage()
    const ms = await page.evaluate(async () => {
      const begin = performance.now()
      new (await import('/plasmid.js')).Host().set('key', 'value')
      return performance.now() - begin
    })
    await page.close()
    return { ms }
  }
  const [starts] = await takeTurns(3, [start])
  printHead('Module, KB', 'Gzipped, KB', 'From import to the first set, ms')
  const kilobytes = [MODULE, gzipSync(MODULE)].map(({ length }) => Math.round(length / 1000))
  printRow(...kilobytes, Math.round(best(starts, 'ms')))
}

async function calls() {
  // Without this, a missing addon would make the module compete with itself.
  require(`./prebuilt/${process.platform}-${process.arch}.node`)
  const libraries = [require('./lib/index.js'), await import(join(DIST, 'plasmid.js'))]
  const page = await openPage()
  printHead('Call, ns', 'Keys', 'Value', 'Native addon', 'Module in Node.js', 'Module in Chromium')
  for (const shape of SHAPES) {
    await page.evaluate(async (/** @type {unknown} */ shape) => {
      const { prepareCalls } = await import('/calls.mjs')
      globalThis.round = prepareCalls(await import('/plasmid.js'), shape)
    }, shape)
    const inNode = libraries.map((library) => prepareCalls(library, shape))
    const results = await takeTurns(30, [...inNode, roundIn(page)])
    for (const call of ['set', 'get']) {
      const [native, ...others] = results.map((result) => best(result, call))
      const cells = others.map((ns) => `${Math.round(ns)} (${(ns / native).toFixed(1)} ×)`)
      const value = `${shape.bytes} B ${shape.encoding}`
      printRow(call, shape.keys, value, Math.round(native), ...cells)
    }
  }
  await page.close()
}

try {
  await size()
  await calls()
} finally {
  for (const cleanup of cleanups) await cleanup()
}
