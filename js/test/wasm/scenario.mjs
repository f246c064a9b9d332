// Uses the package as a page would. This runs in browsers, in workers, in Deno and in Bun.

function equal(actual, expected) {
  if (actual !== expected) throw new Error(`expected ${expected}, got ${actual}`)
}

const once = (emitter, event) =>
  new Promise((resolve, reject) => emitter.once(event, resolve).once('error', reject))

/** The examples of the original README. Its `ps.createStream()` means `p.createStream()`. */
async function originalExamples(plasmid) {
  var p = new plasmid.Host(1)
  p.set('key', 'value')
  equal(p.get('key'), 'value')

  for (const ordering of ['breadth', 'depth']) equal(new plasmid.Host(1, { ordering }).id, '1')

  p = new plasmid.Host()
  var q = new plasmid.Host()
  q.set('key', 'first')
  var ps = p.createStream()
  ps.pipe(q.exchange()).pipe(ps)
  await once(ps, 'close')
  equal(p.get('key', { participant: q.id }), 'first')

  q.set('key', 'second')
  ps = p.createStream({ end: false })
  ps.pipe(q.exchange()).pipe(ps)
  ps.gossip()
  equal((await once(p, 'change')).value, 'second')
  ps.destroy()

  p = new plasmid.Host(1, {
    state: new plasmid.State({ history: false }),
  })
  p.set('key', 'old')
  p.set('key', 'new')
  equal(p.history('key').length, 1)
}

async function newerFeatures({ Host, Node, PlasmidError, newSecret }) {
  const options = { secrets: [newSecret()], encoding: 'json' }
  const [a, b] = [new Host(undefined, options), new Host('b', options)]
  equal(/^[0-9a-f]{8}-[0-9a-f]{4}-4[0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{12}$/.test(a.id), true)
  const large = 'größe'.repeat(100_000)
  a.batch((batch) => batch.set('x', 1).set('large', large))
  await a.promises.shared.set('flag', { on: true })

  const stream = a.createStream({ end: false, mode: 'push-pull', push: true })
  stream.pipe(b.exchange({ push: true })).pipe(stream)
  const rounds = setInterval(() => stream.gossip(), 10)
  await a.waitSeen({ timeout: 600_000 })
  clearInterval(rounds)
  for (let key = 0; key < 200; key += 1) a.set(key, key)
  for await (const { key } of b.changes()) if (key === '199') break
  stream.destroy()

  const restored = Host.restore(b.snapshot(), options)
  equal(restored.shared.get('flag').on, true)
  equal(restored.get('large', { participant: a.id }) === large, true)
  await restored[Symbol.asyncDispose ?? Symbol.for('Symbol.asyncDispose')]()

  const errors = [() => restored.set('x', 1), () => new Node('shop')].map(async (use) => use())
  const [closed, missing] = await Promise.all(errors.map((result) => result.catch((e) => e)))
  equal(closed instanceof PlasmidError && closed.code, 'ERR_PLASMID_CLOSED')
  equal(missing.message.includes('follow(url)'), true)
}

function warnings({ Host }) {
  const [lines, { warn }] = [[], console]
  console.warn = (line) => lines.push(line)
  const host = new Host('a')
  host.set('key', '{')
  host.get('key', { encoding: 'json' })
  console.warn = warn
  equal(lines[0].startsWith("PlasmidWarning: the value of 'key' is not JSON"), true)
}

/** Returns 'ok', or what went wrong. */
export async function check(plasmid) {
  try {
    for (const part of [originalExamples, newerFeatures, warnings]) await part(plasmid)
    return 'ok'
  } catch (error) {
    return `${error}\n${error.stack}`
  }
}
