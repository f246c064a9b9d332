'use strict'
// Tests of what only WebAssembly has: missing features, its own conversions, its memory, and
// crashes. They run with setup.js.

const assert = require('node:assert/strict')
const { execFileSync } = require('node:child_process')
const { join } = require('node:path')
const { test } = require('node:test')
const { DurableState, Host, Node, PlasmidError } = require('../../lib/index.js')
const { TIMEOUT } = require('../helpers.js')

const ENTRY = join(__dirname, process.env.BUNDLE ? '../../dist/plasmid.js' : '../../lib/index.js')

/**
 * Run `work(plasmid, instance)` in a child process, and return its result. `instance` has the
 * `imports` and the `exports` of the module. `change` can alter them before the package uses them.
 */
function runAlone(work, { flags = [], change = () => {} } = {}) {
  const program = `
    const assert = require('node:assert/strict')
    const { Instance } = WebAssembly
    let instance
    WebAssembly.Instance = function (code, imports) {
      instance = { imports, exports: { ...new Instance(code, imports).exports } }
      ;(${change})(instance)
      return instance
    }
    import(${JSON.stringify(ENTRY)})
      .then((module) => (${work})(module.default, instance))
      .then((result) => console.log(JSON.stringify(result)))`
  const options = { env: { ...process.env, NODE_OPTIONS: '--no-addons' }, timeout: TIMEOUT }
  return JSON.parse(execFileSync(process.execPath, [...flags, '-e', program], options))
}

test('a missing feature throws an error that names its alternative and its cause', () => {
  const cause = process.env.BUNDLE ? /the browser module/ : /cannot load its addon.*--no-addons/
  const snapshot = new Host().snapshot()
  for (const [use, alternative] of [
    [() => new Node('shop'), /follow\(url\).*Host with createStream/],
    [() => Node.fromEnv('shop'), /follow\(url\)/],
    [() => new Host('a', { state: new DurableState('file') }), /host\.snapshot\(\)/],
    [() => new Host('a', { secretsFile: 'file' }), /option secrets instead/],
    [() => new Host('a', { compression: true }), /let the connection compress/],
    [() => Host.restore(snapshot, { compression: 'on' }), /let the connection compress/],
  ]) {
    assert.throws(use, PlasmidError)
    assert.throws(use, { code: 'ERR_PLASMID_PLATFORM', message: alternative })
    assert.throws(use, { message: cause })
  }
  assert.equal(new Host('a', { compression: false }).id, 'a')
})

test('text and bytes of any length arrive unchanged, directly and through Node-API', () => {
  const host = new Host('a', { history: false })
  const lengths = [0, 1, 42, 43, 44, 46, 47, 48, 127, 128, 129, 21_844, 21_846, 43_689, 200_000]
  for (const length of lengths) {
    for (const end of ['', '\0', '\x7f', 'ü', '\u0100', '€', '💀']) {
      for (const text of ['x'.repeat(length) + end, '\ufeff' + '€'.repeat(length) + end]) {
        const bytes = Buffer.concat([Buffer.from(text), Buffer.of(0xff)])
        for (const map of [host, host.shared]) {
          map.set(`k${end}`, text)
          assert.ok(map.get(`k${end}`) === text, `${length} and ${end}`)
          map.set(`k${end}`, bytes)
          assert.ok(bytes.equals(map.get(`k${end}`)), `${length} and ${end}`)
        }
      }
    }
  }
})

test('a direct call has the results and the errors of Node-API', () => {
  const host = new Host('a', { keyBytes: 3 })
  assert.equal(host.set('key', '💀'), 1)
  assert.equal(host.get('key', { participant: 'a' }), '💀')
  for (const encoding of ['utf8', 'buffer']) {
    for (const participant of ['', 'b']) {
      assert.equal(host.get('key', { participant, encoding }), undefined)
    }
  }
  assert.throws(() => host.set('long', 'x'), { code: 'ERR_PLASMID_LIMIT', limit: 'keyBytes' })
  assert.equal(host.maxVersion(), 1)
})

test('a result stays unchanged after later calls', () => {
  const host = new Host('a', { encoding: 'buffer', history: false })
  host.set('key', 'first')
  const [value, snapshot] = [host.get('key'), host.snapshot()]
  for (let time = 0; time < 20; time += 1) host.set('key', 'x'.repeat(1_000_000))
  assert.equal(String(value), 'first')
  assert.equal(Host.restore(snapshot).get('key'), 'first')
})

test('promises write in call order, and a failed write does not affect the rest', async () => {
  const host = new Host('a', { autoCompact: false })
  const refused = assert.rejects(host.promises.set('', 'x'), { code: 'ERR_PLASMID_LIMIT' })
  const versions = Array.from({ length: 2000 }, (_, at) => at + 1)
  const writes = versions.map((version) => host.promises.set('key', version))
  assert.deepEqual(await Promise.all(writes), versions)
  await refused
})

test('calls work above 2 GiB, and while the memory grows', () => {
  const addresses = runAlone(async ({ Host }, { exports }) => {
    // The allocator never sees these pages. It continues above them when its own are used up.
    exports.memory.grow(2 ** 15)
    while (exports.plasmid_lend(1) > 0) exports.plasmid_lend(1000)
    exports.plasmid_end_loans = () => {}
    const [a, b] = ['a', 'b'].map((id) => new Host(id, { generation: 2n ** 56n }))
    const values = ['short', 'ü'.repeat(100), 'x'.repeat(1_000_000)]
    for (const value of values) await a.promises.set(value.length, value)
    a.set(Uint8Array.of(0xff), Uint8Array.of(0xff))
    const stream = b.createStream()
    await new Promise((done) => stream.pipe(a.exchange()).pipe(stream).on('close', done))
    for (const value of values) assert.ok(b.get(value.length, { participant: 'a' }) === value)
    assert.deepEqual([...b.get('\udcff', { participant: 'a' })], [0xff])
    assert.deepEqual(Host.restore(b.snapshot()).entries('a'), a.entries())
    assert.equal(b.generationOf('a'), 2n ** 56n)
    return exports.plasmid_lend(1) >>> 0
  })
  assert.ok(addresses > 2 ** 31)
})

test('the memory of collected hosts is used again', () => {
  const work = async ({ Host }, { exports }) => {
    const value = new Uint8Array(1_000_000)
    for (let time = 0; time < 100; time += 1) {
      const host = new Host()
      for (const key of 'abc') host.set(key, value)
      host.exchange().write(new Host().createStream().read())
      if (time % 2 === 0) host.close()
      if (time % 5 === 0) globalThis.gc()
      await new Promise((done) => setTimeout(done))
    }
    return exports.memory.buffer.byteLength
  }
  // The hosts have held 300 MB in all.
  const bytes = runAlone(work, { flags: ['--expose-gc'] })
  assert.ok(bytes < 100_000_000, `${bytes} bytes`)
})

test('without memory, the call fails, and so do pending promises and all later calls', () => {
  const work = async ({ Host }) => {
    const [host, other] = [new Host(), new Host()]
    other.set('key', 'value')
    const tooLarge = () => host.receive(new Uint8Array(2 ** 26))
    assert.throws(tooLarge, { code: 'ERR_PLASMID_SYSTEM', message: /no memory for an argument/ })
    assert.equal(other.get('key'), 'value')
    const pending = other.promises.set('key', 'later')
    const fill = () => {
      for (let key = 0; key < 10_000; key += 1) host.set(key, 'x'.repeat(10_000))
    }
    const uses = [fill, () => pending, () => other.get('key'), () => other.id, () => new Host()]
    const errors = uses.map(async (use) => use())
    return Promise.all(errors.map((result) => result.catch((e) => `${e.code} ${e.message}`)))
  }
  const errors = runAlone(work, { flags: ['--wasm-max-mem-pages=512'] })
  for (const error of errors) assert.match(error, /^ERR_PLASMID_INTERNAL .*out of memory.*reload/)
})

/** Return the errors of a `set` and a `get`. */
function errorsOfCalls({ Host }) {
  const host = new Host()
  return [() => host.set('key', 'value'), () => host.get('key')].map((use) => {
    try {
      return use()
    } catch (error) {
      return error.message
    }
  })
}

test('the error after a panic has its message', () => {
  const change = ({ exports }) => {
    const set = exports.plasmid_set
    exports.plasmid_set = (frame, host, middle) => set(frame, host, middle, 1e9)
  }
  for (const error of runAlone(errorsOfCalls, { change })) {
    assert.match(error, /has crashed \(panicked at.*hot\.rs.*out of range/s)
  }
})

test('the error after a call to a lacking function of Node-API has its name', () => {
  const change = ({ imports, exports }) => (exports.plasmid_set = imports.env.napi_define_class)
  for (const error of runAlone(errorsOfCalls, { change })) {
    assert.match(error, /has crashed.*napi_define_class is not implemented/)
  }
})
