'use strict'
// Opens the browser module in the folder $OLD_MODULE, and lets it follow today's two servers.

const assert = require('node:assert/strict')
const { spawn } = require('node:child_process')
const { randomBytes } = require('node:crypto')
const { once } = require('node:events')
const { test } = require('node:test')
const { Node } = require('../../../js/lib/index.js')
const { launchChromium, serve } = require('../../../js/test/browser.js')
const { WebSocketServer } = require('../../../js/node_modules/ws')

const PAGE = `<script type="module">
  import { follow } from './plasmid.js'
  window.flags = follow(new URLSearchParams(location.search).get('server'))
</script>`

/** Each function starts a server for the keys of `node`, and returns its URL. */
const SERVERS = {
  async 'the npm package'(t, node) {
    const server = new WebSocketServer({ host: '127.0.0.1', port: 0 })
    t.after(() => server.close())
    node.publish({ prefix: 'flags/', server })
    await once(server, 'listening')
    return `ws://127.0.0.1:${server.address().port}`
  },
  async 'the agent'(t, node) {
    const flags = ['--json', '--http', '0', '--publish', 'flags/', '--allow-origin', '*']
    const agent = spawn(process.env.AGENT, ['agent', ...flags, '--seed', node.address])
    t.after(() => agent.kill('SIGKILL'))
    const [line] = await once(agent.stdout, 'data')
    return JSON.parse(line).follow
  },
}

for (const [name, start] of Object.entries(SERVERS)) {
  test(`an old tab follows ${name}`, async (t) => {
    const node = Node.fromEnv()
    t.after(() => node.close())
    // This value needs several messages.
    const large = randomBytes(300_000).toString('hex')
    const expected = { 'flags/large': large, 'flags/own': 'é', 'flags/sale': 'on' }
    node.shared.set('flags/large', large)
    node.shared.set('flags/sale', 'on')
    node.shared.set('hidden', '1')
    node.set('flags/own', 'é')

    const { url } = await serve(t, process.env.OLD_MODULE, { '/index.html': PAGE })
    const server = await start(t, node)
    const page = await (await launchChromium(t)).newPage()
    const errors = []
    page.on('pageerror', (error) => errors.push(error))
    await page.goto(`${url}/?server=${server}`)
    const shows = () =>
      page.waitForFunction(
        (text) => JSON.stringify(globalThis.flags?.entries()) === text,
        JSON.stringify(Object.entries(expected).sort()),
        { polling: 20, timeout: 60_000 },
      )
    await shows()

    node.shared.set('flags/sale', (expected['flags/sale'] = 'off'))
    node.shared.set('flags/brief', (expected['flags/brief'] = '1'), { ttl: 3_600_000 })
    node.delete('flags/own')
    delete expected['flags/own']
    await shows()

    node.shared.delete('flags/large')
    node.shared.set('flags/brief', '2', { ttl: 1 })
    delete expected['flags/large']
    delete expected['flags/brief']
    await shows()
    assert.equal(await page.evaluate('flags.connected'), true)
    assert.deepEqual(errors, [])
  })
}
