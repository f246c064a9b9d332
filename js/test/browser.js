'use strict'
// Helpers for the tests that run in a browser. `make wasm` builds the module that they load.

const { spawn } = require('node:child_process')
const { once } = require('node:events')
const { existsSync, mkdtempSync, rmSync, writeFileSync } = require('node:fs')
const { readFile } = require('node:fs/promises')
const { createServer } = require('node:http')
const { tmpdir } = require('node:os')
const { extname, join } = require('node:path')
const { TIMEOUT } = require('./helpers.js')

/** The folder of the browser module, `plasmid.js`. */
const DIST = join(__dirname, '../dist')

const TYPES = {
  '.css': 'text/css',
  '.html': 'text/html; charset=utf-8',
  '.js': 'text/javascript',
  '.mjs': 'text/javascript',
  '.svg': 'image/svg+xml',
}

/** Return the path of a program: from the variable with its name in capitals, or from $PATH. */
function findProgram(...names) {
  const folders = (process.env.PATH ?? '').split(':')
  const paths = names.flatMap((name) => folders.map((folder) => join(folder, name)))
  return process.env[names[0].toUpperCase()] ?? paths.find(existsSync)
}

/** Return the options for a test that needs one of these programs. */
function needs(...names) {
  const hint = `SKIPPED: install ${names[0]}, or set ${names[0].toUpperCase()} to its path`
  return { skip: !findProgram(...names) && hint, timeout: TIMEOUT }
}

/**
 * Serve a folder on this machine until the test `t` ends. `pages` maps more paths to their text.
 * Returns the HTTP `server` and its `url`. The server emits `report` with the body of each POST.
 */
async function serve(t, folder, pages = {}) {
  const server = createServer(async (request, response) => {
    if (request.method === 'POST') {
      server.emit('report', Buffer.concat(await request.toArray()).toString())
      return response.end()
    }
    const path = new URL(request.url, 'http://localhost').pathname.replace(/\/$/, '/index.html')
    const body = pages[path] ?? (await readFile(join(folder, path)).catch(() => undefined))
    const type = TYPES[extname(path)] ?? 'application/octet-stream'
    response.writeHead(body === undefined ? 404 : 200, { 'content-type': type }).end(body)
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.after(() => server.close().closeAllConnections())
  return { server, url: `http://127.0.0.1:${server.address().port}` }
}

/**
 * Start Chromium until the test `t` ends, and return Playwright's `Browser`. Playwright turns off
 * background networking, updates and telemetry.
 */
async function launchChromium(t, args = []) {
  const { chromium } = require('playwright-core')
  const browser = await chromium.launch({
    executablePath: findProgram('chromium'),
    args,
    timeout: TIMEOUT,
  })
  t.after(() => browser.close())
  return browser
}

/** These keep Firefox from making requests of its own. */
const FIREFOX_PREFERENCES = {
  'app.normandy.enabled': false,
  'app.update.enabled': false,
  'browser.newtabpage.enabled': false,
  'browser.region.network.url': '',
  'browser.safebrowsing.downloads.enabled': false,
  'browser.safebrowsing.malware.enabled': false,
  'browser.safebrowsing.phishing.enabled': false,
  'browser.search.update': false,
  'browser.startup.homepage_override.mstone': 'ignore',
  'browser.topsites.contile.enabled': false,
  'datareporting.healthreport.uploadEnabled': false,
  'datareporting.policy.dataSubmissionEnabled': false,
  'dom.push.connection.enabled': false,
  'extensions.getAddons.cache.enabled': false,
  'extensions.systemAddon.update.enabled': false,
  'extensions.update.enabled': false,
  'media.gmp-manager.updateEnabled': false,
  'network.captive-portal-service.enabled': false,
  'network.connectivity-service.enabled': false,
  'services.settings.server': 'data:,#remote-settings-dummy/v1',
  'toolkit.telemetry.enabled': false,
}

/** Show a page in Firefox until the test `t` ends. Playwright cannot drive Debian's Firefox. */
function openInFirefox(t, url) {
  const profile = mkdtempSync(join(tmpdir(), 'plasmid-'))
  const lines = Object.entries(FIREFOX_PREFERENCES).map(
    ([name, value]) => `user_pref("${name}", ${JSON.stringify(value)});\n`,
  )
  writeFileSync(join(profile, 'user.js'), lines.join(''))
  const args = ['--headless', '--no-remote', '--profile', profile, url]
  const env = { ...process.env, HOME: profile, MOZ_REMOTE_SETTINGS_DEVTOOLS: '1' }
  const firefox = spawn(findProgram('firefox', 'firefox-esr'), args, { env, stdio: 'ignore' })
  const exited = once(firefox, 'exit')
  t.after(async () => {
    firefox.kill()
    await exited
    rmSync(profile, { recursive: true, force: true, maxRetries: 5 })
  })
}

module.exports = { DIST, findProgram, launchChromium, needs, openInFirefox, serve }
