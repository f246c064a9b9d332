'use strict'
// Installs the tarball from `npm pack`, and uses its browser module in each place that can load it.
// Without DEEP=1, only Chromium runs it.

const assert = require('node:assert/strict')
const { execFileSync } = require('node:child_process')
const { once } = require('node:events')
const { cpSync, mkdirSync, readFileSync, writeFileSync } = require('node:fs')
const { join } = require('node:path')
const { test } = require('node:test')
const { findProgram, launchChromium, needs, openInFirefox, serve } = require('../browser.js')
const { TIMEOUT, tempDir } = require('../helpers.js')

const ROOT = join(__dirname, '../..')
const MODULE = './node_modules/plasmid/dist/plasmid.js'

const CHECK = "import { check } from './scenario.mjs'"
const report = (result) => `fetch('/report', { method: 'POST', body: ${result} })`

/** A page that runs `script`, and reports uncaught errors. `head` comes first. */
const pageWith = (script, head = '') => `<!doctype html><meta charset="utf-8">${head}
  <script>onerror = (message) => ${report('message')}</script>
  <script type="module">${script}</script>`

const START_WORKER = `
  const worker = new Worker(new URL('./worker.js', import.meta.url), { type: 'module' })
  worker.onmessage = ({ data }) => ${report('data')}
  worker.onerror = ({ message }) => ${report('message')}`

const workerWith = (source) => `import * as plasmid from '${source}'; ${CHECK}
  check(plasmid).then((result) => postMessage(result))`

/** The script tag of the original README. An import map points its address at the tarball. */
const SCRIPT_TAG = pageWith(
  `import plasmid from 'https://cdn.skypack.dev/plasmid';
  ${CHECK}; ${report('await check(plasmid)')}`,
  `<script type="importmap">{"imports":{"https://cdn.skypack.dev/plasmid":"${MODULE}"}}</script>`,
)

/** Return a new folder in which the package is installed. */
function install(t) {
  const folder = tempDir(t)
  const flags = ['--silent', '--ignore-scripts', '--pack-destination', folder]
  const file = String(execFileSync('npm', ['pack', ...flags], { cwd: ROOT })).trim()
  const target = join(folder, 'node_modules/plasmid')
  mkdirSync(target, { recursive: true })
  execFileSync('tar', ['xzf', join(folder, file), '--strip-components=1', '-C', target])
  cpSync(join(__dirname, 'scenario.mjs'), join(folder, 'scenario.mjs'))
  cpSync(join(ROOT, '../examples/browser.html'), join(folder, 'example.html'))
  return folder
}

/** Serve `folder` and `pages`, call `open` with the URL, and return what the page reports. */
async function reportOf(t, folder, pages, open) {
  const { server, url } = await serve(t, folder, pages)
  const [[text]] = await Promise.all([once(server, 'report'), open(url)])
  return text
}

async function testScriptTags(t, folder, open) {
  await t.test('the examples of the original README run from a script tag', async (t) => {
    const pages = { '/index.html': SCRIPT_TAG }
    assert.equal(await reportOf(t, folder, pages, (url) => open(t, url)), 'ok')
  })
  await t.test('they run in a worker', async (t) => {
    const pages = { '/index.html': pageWith(START_WORKER), '/worker.js': workerWith(MODULE) }
    assert.equal(await reportOf(t, folder, pages, (url) => open(t, url)), 'ok')
  })
}

async function testPages(t, folder, open) {
  await t.test('the example of the guide runs', async (t) => {
    const page = await open(t, `${(await serve(t, folder)).url}/example.html`)
    await page.getByText('a: color is red').waitFor()
  })

  await t.test('the module needs no secure origin, and defines no globals', async (t) => {
    const script = `const before = Reflect.ownKeys(globalThis)
      const plasmid = await import('${MODULE}')
      const result = await (await import('./scenario.mjs')).check(plasmid)
      const added = Reflect.ownKeys(globalThis).filter((name) => !before.includes(name))
      ${report('JSON.stringify([isSecureContext, result, added.map(String)])')}`
    const openInsecure = (url) => open(t, url.replace('127.0.0.1', 'insecure.test'))
    const text = await reportOf(t, folder, { '/index.html': pageWith(script) }, openInsecure)
    assert.deepEqual(JSON.parse(text), [false, 'ok', []])
  })

  await t.test("a strict policy needs 'wasm-unsafe-eval', and the error says so", async (t) => {
    const under = (sources) => {
      const policy = `default-src 'self' 'unsafe-inline' ${sources}`
      const head = `<meta http-equiv="Content-Security-Policy" content="${policy}">`
      const script = `import plasmid from '${MODULE}'; ${CHECK}; ${report('await check(plasmid)')}`
      return reportOf(t, folder, { '/index.html': pageWith(script, head) }, (url) => open(t, url))
    }
    assert.match(await under(''), /add 'wasm-unsafe-eval' to its script-src/)
    assert.equal(await under("'wasm-unsafe-eval'"), 'ok')
  })
}

async function testBundlers(t, root, open) {
  const vite = await import('vite')
  const main = `import plasmid from 'plasmid'; ${CHECK}
    check(plasmid).then((result) => { if (result !== 'ok') throw result; ${START_WORKER} })
      .catch((error) => ${report('error')})`
  writeFileSync(join(root, 'index.html'), pageWith(main))
  writeFileSync(join(root, 'worker.js'), workerWith('plasmid'))
  const config = { root, configFile: false, logLevel: 'error' }

  await t.test('the server of Vite runs a page and its worker', async (t) => {
    const text = await reportOf(t, root, {}, async (url) => {
      const server = { host: '127.0.0.1', port: 0, proxy: { '/report': url } }
      const running = await (await vite.createServer({ ...config, server })).listen()
      t.after(() => running.close())
      await open(t, `http://127.0.0.1:${running.httpServer.address().port}`)
    })
    assert.equal(text, 'ok')
  })

  await t.test('Vite builds a page and its worker', async (t) => {
    await vite.build(config)
    assert.equal(await reportOf(t, join(root, 'dist'), {}, (url) => open(t, url)), 'ok')
  })

  await t.test("a bundler finds the module for the original README's require", async (t) => {
    const contents = `var plasmid = require('plasmid'); ${CHECK}
      check(plasmid).then((result) => ${report('result')})`
    const stdin = { contents, resolveDir: root }
    const { outputFiles } = await require('esbuild').build({ stdin, bundle: true, write: false })
    const pages = { '/index.html': pageWith("import './a.js'"), '/a.js': outputFiles[0].text }
    assert.equal(await reportOf(t, root, pages, (url) => open(t, url)), 'ok')
  })
}

async function testRuntime(t, folder, name, ...args) {
  const env = { ...process.env, DENO_NO_UPDATE_CHECK: '1', DO_NOT_TRACK: '1', HOME: folder }
  const options = { cwd: folder, env, encoding: 'utf8', timeout: TIMEOUT }
  const run = (code) => {
    writeFileSync(join(folder, 'main.mjs'), code)
    return execFileSync(findProgram(name), [...args, 'main.mjs'], options)
  }
  await t.test(`${name} runs the module, and the package`, needs(name), () => {
    const program = `import plasmid from '${MODULE}'; ${CHECK}; console.log(await check(plasmid))`
    assert.equal(run(program), 'ok\n')
    assert.equal(run("import { Host } from 'plasmid'; console.log(new Host('a').id)"), 'a\n')
  })
}

test('the browser module of the tarball', async (t) => {
  const folder = install(t)
  const code = readFileSync(join(folder, MODULE))

  await t.test('it has the exports of the package, and the licences of its parts', async () => {
    const { default: all, ...named } = await import(join(folder, MODULE))
    const expected = Object.keys(require(join(folder, 'node_modules/plasmid'))).sort()
    assert.deepEqual([Object.keys(all).sort(), Object.keys(named)], [expected, expected])
    for (const name of ['plasmid', 'buffer', 'events', 'fzstd', 'readable-stream']) {
      assert.match(String(code), new RegExp(`^${name} [\\d.]+\n\n[^]{0,300}Copyright`, 'm'))
    }
  })

  await t.test('bundlers find it under any conditions, and tools find the manifest', () => {
    const sources = [
      "import { Host } from 'plasmid'; new Host()",
      "new (require('plasmid').Host)()",
    ]
    for (const conditions of [undefined, ['production'], ['worker', 'workerd']]) {
      for (const contents of sources) {
        const stdin = { contents, resolveDir: folder }
        const options = { stdin, conditions, bundle: true, write: false, metafile: true }
        const inputs = Object.keys(require('esbuild').buildSync(options).metafile.inputs)
        assert.match(
          inputs.join(),
          /^[^,]*dist\/plasmid\.js,([^,]*elsewhere\.js,)?<stdin>$/,
          `${conditions} ${contents}`,
        )
      }
    }
    const manifest = require.resolve('plasmid/package.json', { paths: [folder] })
    assert.equal(require(manifest).name, 'plasmid')
  })

  await t.test('in Chromium', needs('chromium'), async (t) => {
    const browser = await launchChromium(t, ['--host-resolver-rules=MAP insecure.test 127.0.0.1'])
    const open = async (t, url) => {
      const page = await browser.newPage()
      page.setDefaultTimeout(TIMEOUT)
      t.after(() => page.close())
      await page.goto(url)
      return page
    }
    await testScriptTags(t, folder, open)
    if (!process.env.DEEP) return
    await testPages(t, folder, open)
    await testBundlers(t, folder, open)
  })
  if (!process.env.DEEP) return

  const firefox = needs('firefox', 'firefox-esr')
  await t.test('in Firefox', firefox, (t) => testScriptTags(t, folder, openInFirefox))
  writeFileSync(join(folder, 'package.json'), '{ "dependencies": { "plasmid": "*" } }')
  await testRuntime(t, folder, 'deno', 'run', '--allow-read', '--node-modules-dir=manual')
  await testRuntime(t, folder, 'bun', 'run', '--no-install')
})
