'use strict'
// Tests a follower's map, events and reconnects, with sockets in memory and a mock clock.

const assert = require('node:assert/strict')
const { test } = require('node:test')
const { follow } = require('../lib/index.js')
const fakes = require('./follow-helpers.js')

const { followFake, mockTime, mockWarnings, nextTurn, publishing } = fakes

/** Record the events of a follower as lines of text. */
function logOf(flags) {
  const log = []
  flags.on('change', ({ kind, key, value }) => log.push(`${kind} ${key} ${value}`))
  flags.on('connect', () => log.push('connect'))
  flags.on('disconnect', ({ message }) => log.push(message))
  return log
}

/** Give the global object some properties of a page during one test. */
function mockPage(t, properties) {
  Object.assign(globalThis, properties)
  t.after(() => Object.keys(properties).forEach((name) => delete globalThis[name]))
}

test('a follower reads like a map', async (t) => {
  const { publisher } = publishing(t, { 'flags/b': 2, 'flags/a': '', other: 3 })
  const { flags } = followFake(t, publisher)
  assert.deepEqual([flags.connected, flags.size], [false, 0])
  await flags.waitReady()
  assert.deepEqual([flags.connected, flags.size], [true, 2])
  flags.close()
  assert.equal(flags.connected, false)
  assert.deepEqual(Object.fromEntries(flags), { 'flags/a': '', 'flags/b': '2' })
  assert.deepEqual([...flags.keys(), ...flags.values()], ['flags/a', 'flags/b', '', '2'])
  assert.deepEqual([flags.get('flags/b'), flags.get('other')], ['2', undefined])
  assert.deepEqual([flags.has('flags/a'), flags.has('other')], [true, false])
})

test('values have the encodings of a host', async (t) => {
  const warnings = mockWarnings(t)
  const bytes = Buffer.of(0xff)
  const { publisher } = publishing(t, { 'flags/a': '[1]', 'flags/b': bytes, 'flags/c': 'null' })
  const [text, json, buffer] = ['utf8', 'json', 'bytes'].map(
    (encoding) => followFake(t, publisher, { encoding }).flags,
  )
  const changes = []
  json.on('change', (change) => changes.push(change))
  await nextTurn()
  assert.deepEqual(text.values(), ['[1]', bytes, 'null'])
  assert.deepEqual(json.values(), [[1], bytes, null])
  assert.deepEqual(buffer.entries()[0], [Buffer.from('flags/a'), Buffer.from('[1]')])
  assert.deepEqual(buffer.get('flags/a', { encoding: 'json' }), [1])
  assert.deepEqual(json.get('flags/a', { encoding: 'buffer' }), Buffer.from('[1]'))
  assert.deepEqual([changes[1].raw, changes[1].error.name], [bytes, 'SyntaxError'])
  assert.match(warnings.join('\n'), /^the value of "flags\/b" is not JSON.*$/)
})

test('wrong arguments are refused at once', (t) => {
  const WebSocket = class {}
  assert.throws(() => follow(80, { WebSocket }), /url must be a string or a URL/)
  assert.throws(() => follow('/flags?token=1', { WebSocket }), /must start with ws.*"\/flags"$/)
  assert.throws(() => follow(['ws://a.test', 'ftp://a.test'], { WebSocket }), RangeError)
  assert.throws(() => follow([], { WebSocket }), /empty/)
  assert.throws(() => followFake(t, null, { protocols: [1] }), /protocols must be a string/)
  assert.throws(() => followFake(t, null, { encoding: 'hex' }), /encoding must be/)
  assert.throws(() => followFake(t, null, { signal: AbortSignal.abort() }), { name: 'AbortError' })
  if (!globalThis.WebSocket) assert.throws(() => follow('ws://a.test'), /install the package ws/)
})

test('a URL is resolved against the page', async (t) => {
  mockPage(t, { location: { href: 'https://shop.test/a/b' } })
  const { sockets } = followFake(t, null, { url: 'flags?x=1#top', protocols: 'v1' })
  await nextTurn()
  assert.deepEqual([sockets[0].url, sockets[0].protocols], ['wss://shop.test/a/flags?x=1', ['v1']])
})

test('a batch changes all its keys before a listener runs, even one that throws', async (t) => {
  const { host, publisher } = publishing(t)
  const { flags } = followFake(t, publisher)
  await flags.waitReady()
  const [seen, thrown] = [[], []]
  const enqueue = queueMicrotask
  t.mock.method(globalThis, 'queueMicrotask', (work) =>
    enqueue(() => (async () => work())().catch(({ message }) => thrown.push(message))),
  )
  flags.on('change', ({ key }) => {
    seen.push(flags.values().join())
    throw new Error(key)
  })
  host.batch((batch) => batch.set('flags/a', 1).set('flags/b', 2))
  await nextTurn()
  assert.deepEqual([...seen, ...thrown], ['1,2', '1,2', 'flags/a', 'flags/b'])
  assert.equal(flags.connected, true)
})

test('a slow reader gets the current state, and then only the net changes', async (t) => {
  const { host, publisher } = publishing(t, { 'flags/a': 0, 'flags/b': 0, 'flags/c': 0 })
  const { flags } = followFake(t, publisher, { encoding: 'buffer' })
  await flags.waitReady()
  const changes = flags.changes()
  const line = ({ kind, key, value }) => `${kind} ${key} ${value}`
  assert.equal(line((await changes.next()).value), 'set flags/a 0')
  for (let i = 1; i <= 20; i += 1) {
    host.batch((batch) =>
      batch
        .set('flags/c', i)
        .set(`flags/${i}`, i)
        .delete(`flags/${i - 1}`),
    )
    await nextTurn()
  }
  host.batch((batch) => batch.delete('flags/a').delete('flags/b'))
  await nextTurn()
  flags.close()
  const rest = []
  for await (const change of changes) rest.push(line(change))
  assert.deepEqual(rest, ['set flags/c 20', 'set flags/20 20', 'delete flags/a undefined'])
})

test('a waiting reader wakes for a change, a return and a signal', async (t) => {
  const { host, publisher } = publishing(t)
  const [ofReader, ofFollower] = [new AbortController(), new AbortController()]
  const { flags, sockets } = followFake(t, publisher, { signal: ofFollower.signal })
  const [returned, aborted] = [flags.changes(), flags.changes({ signal: ofReader.signal })]
  const [ending, failing, waiting] = [returned.next(), aborted.next(), flags.changes().next()]
  returned.return()
  ofReader.abort()
  await assert.rejects(failing, { name: 'AbortError' })
  assert.equal((await ending).done, true)
  host.set('flags/a', 1)
  assert.deepEqual((await waiting).value, { kind: 'set', key: 'flags/a', value: '1' })
  const queued = flags.changes()
  await Promise.all([queued.next(), queued.next(), queued.return()])
  ofFollower.abort()
  assert.equal(sockets[0].closed.code, 1000)
})

test('the delay doubles up to ten seconds, and only a sync resets it', async (t) => {
  const [pass, warnings] = [mockTime(t), mockWarnings(t)]
  const random = t.mock.method(Math, 'random', () => 0)
  const network = followFake(t, null, { url: 'ws://a.test/flags?token=secret' })
  const { sockets } = network
  const expectDelay = async (delay) => {
    await nextTurn()
    const count = sockets.length
    sockets.at(-1).close(1006)
    await pass(delay - 1, delay)
    assert.equal(sockets.length, count)
    await pass(1)
    assert.equal(sockets.length, count + 1)
  }
  for (const delay of [250, 500, 1000, 2000, 4000, 5000]) await expectDelay(delay)
  network.publisher = publishing(t).publisher
  random.mock.mockImplementation(() => 1)
  await expectDelay(10_000)
  await expectDelay(500)
  assert.deepEqual(warnings, [
    'cannot follow ws://a.test/flags: the connection closed with code 1006. Trying again',
  ])
  network.flags.close()
  await pass(60_000, 10_000)
  assert.equal(sockets.length, 9)
})

test('URLs take turns, and the map changes to the state of the next server', async (t) => {
  const pass = mockTime(t)
  const a = publishing(t, { 'flags/gone': 1, 'flags/same': 1, 'flags/new': 1 })
  const network = followFake(t, a.publisher, { url: ['ws://a.test', new URL('http://b.test')] })
  const { flags } = network
  await nextTurn()
  const log = logOf(flags)
  network.publisher = publishing(t, { 'flags/same': 1, 'flags/new': 2 }).publisher
  a.publisher.close()
  await nextTurn()
  assert.deepEqual(
    [flags.connected, flags.size, flags.error.code],
    [false, 3, 'ERR_PLASMID_CLOSED'],
  )
  await pass(500)
  assert.deepEqual([network.sockets[1].url, flags.error], ['ws://b.test/', undefined])
  assert.deepEqual(log, [
    'ws://a.test/: the connection closed with code 1001: the publisher is closed',
    'set flags/new 2',
    'delete flags/gone undefined',
    'connect',
  ])
})

test('a function gives the URL of each attempt, and may fail or hang', async (t) => {
  const pass = mockTime(t)
  mockWarnings(t)
  let answerLate
  const steps = [
    () => assert.fail('no token'),
    () => new Promise((resolve) => (answerLate = resolve)),
    async () => 'ws://a.test/?token=3',
  ]
  const { flags, sockets } = followFake(t, publishing(t).publisher, { url: () => steps.shift()() })
  const log = logOf(flags)
  await pass(19_000)
  answerLate('ws://a.test/?token=2')
  await nextTurn()
  const failures = ['no token', 'no answer for 15 seconds']
  assert.deepEqual(log, [...failures.map((text) => `the function for the URL: ${text}`), 'connect'])
  assert.equal(sockets.map(({ url }) => url).join(), 'ws://a.test/?token=3')
})

test('heartbeats keep a connection, and silence ends it', async (t) => {
  const pass = mockTime(t)
  const { flags, sockets } = followFake(t, publishing(t).publisher)
  const log = logOf(flags)
  await pass(60_000)
  sockets[0].peer.stall()
  await pass(15_000)
  assert.deepEqual(log, ['connect'])
  await pass(1500)
  assert.deepEqual(log, ['connect', 'ws://a.test/: no answer for 15 seconds', 'connect'])
})

test('after a sleep, a connection has one second to show that it is alive', async (t) => {
  const pass = mockTime(t)
  const { publisher } = publishing(t)
  const [alive, dead] = [followFake(t, publisher), followFake(t, publisher)]
  await nextTurn()
  const { now } = Date
  t.mock.method(Date, 'now', () => now() + 3_600_000)
  await pass(1000)
  alive.sockets[0].receive([])
  await pass(1000)
  assert.deepEqual([alive.flags.connected, dead.flags.connected], [true, false])
})

test('the event online ends the delay', async (t) => {
  mockTime(t)
  const page = new EventTarget()
  mockPage(t, {
    addEventListener: page.addEventListener.bind(page),
    removeEventListener: page.removeEventListener.bind(page),
  })
  const { flags, sockets } = followFake(t)
  const countAfterOnline = async () => {
    await nextTurn()
    page.dispatchEvent(new Event('online'))
    await nextTurn()
    return sockets.length
  }
  assert.equal(await countAfterOnline(), 1)
  sockets[0].dispatch('error')
  assert.equal(await countAfterOnline(), 2)
  flags.close()
  assert.equal(await countAfterOnline(), 2)
})

test('waitReady names the reason why a server is no publisher', async (t) => {
  for (const [message, reason] of [
    ['hello', /ws:\/\/a.test\/: the server sends text/],
    [[1, 2, 3], /does not publish keys with plasmid/],
    [[], /first attempt to connect is still running/],
  ]) {
    const { flags, sockets } = followFake(t)
    await nextTurn()
    sockets[0].receive(message)
    const expected = { code: 'ERR_PLASMID_TIMED_OUT', message: reason }
    await assert.rejects(flags.waitReady({ timeout: 0 }), expected)
    const waiting = flags.waitReady()
    flags.close()
    await assert.rejects(waiting, { code: 'ERR_PLASMID_CLOSED' })
  }
})
