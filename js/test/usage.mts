// Typical TypeScript usage. `package.test.js` type-checks this file, but does not run it.

import { once } from 'node:events'
import { createServer, connect } from 'node:net'
import { pipeline } from 'node:stream/promises'
import {
  DurableState,
  Host,
  Node,
  PlasmidError,
  follow,
  newSecret,
  type Change,
  type FollowerChange,
  type HostOptions,
  type Member,
  type NodeOptions,
} from 'plasmid'
import { WebSocket, WebSocketServer } from 'ws'

interface Load {
  cpu: number
  since: string
}

const options: NodeOptions<'json'> = {
  encoding: 'json',
  secrets: [process.env.SECRET ?? newSecret()],
  seeds: ['10.0.0.7'],
  evictAfter: 60_000,
}
const node = new Node('shop', options)
const load: Load = { cpu: 0.5, since: new Date().toISOString() }
const version: number = node.set('load', load, { ttl: 10_000 })
const written: bigint = node.shared.set('flags/sale', true)
const other: Load | undefined = node.get('load', { participant: 'web-2' })
console.log(version, written, other?.cpu)

function show({ kind, key, value }: Change<'json'>): void {
  if (kind === 'set') console.log(key.toUpperCase(), value)
}
node.on('change', show).once('change', ({ kind }) => console.log(kind === 'set'))
const alive: Member<'json'>[] = node.members().filter(({ state }) => state === 'alive')
console.log(alive.length, node.address?.length)

const configured: Node<'json'> = Node.fromEnv({ cluster: 'shop', encoding: 'json' })
const loads: Map<string, Load> = configured.getFromAlive('load')
const members: number = Node.fromEnv('shop', { secretsFile: 'secrets' }).stats().membersAlive
console.log(loads.size, members, Node.fromEnv().metrics().length)
configured.on('change', ({ error, raw }) => console.log(error?.message, raw?.length))

async function main(signal: AbortSignal): Promise<void> {
  await node.waitJoined({ timeout: 5_000, signal })
  await once(node, 'change', { signal })
  for await (const change of node.changes({ prefix: 'flags/', signal })) show(change)
  await node.waitSeen({ peers: 1 })
  await node.close()
}

async function gossip(signal: AbortSignal): Promise<void> {
  const settings: HostOptions = { state: new DurableState('state', { relaxed: true }) }
  const host = new Host(1, settings)
  await host.promises.batch((batch) => batch.set('a', 1).delete('b'))
  createServer((socket) => socket.pipe(host.exchange()).pipe(socket)).listen(7000)
  const socket = connect(7000)
  const stream = host.createStream({ mode: 'push-pull', signal })
  await pipeline(socket, stream, socket)
  console.log(stream.rounds, stream.finished)
  host.createStream({ end: false, push: true }).pipe(host.exchange({ push: true }))
  const answer = host.receive(host.initiate())
  if (answer.again) console.log(answer.length)
  for (const [key, value] of host.entries()) console.log(key.length, value.toString())
  const bytes: Buffer | undefined = host.get('a', { encoding: 'buffer' })
  const text: string | Buffer | undefined = new Host('b').get('a')
  console.log(bytes?.length, text?.length, new Host(2, { encoding: 'buffer' }).id.toString('hex'))
  await using restored: Host = Host.restore(host.snapshot())
  const changes: AsyncGenerator<Change> = restored.changes()
  console.log(await changes.next(), host.ackedBy(host.history('a', 1)[0].version))
}

main(AbortSignal.timeout(1000)).catch((error: unknown) => {
  if (error instanceof PlasmidError) console.error(error.code, error.limit)
})
gossip(AbortSignal.timeout(1000)).catch(console.error)

async function tabs(server: WebSocketServer, signal: AbortSignal) {
  const publisher = node.publish({ prefix: 'flags/', server })
  server.on('connection', (socket) => publisher.accept(socket))
  node.exchange({ readOnly: publisher.followers > 0 })

  const flags = follow(async () => new URL('wss://shop.test'), { encoding: 'json', WebSocket })
  flags.on('disconnect', (error) => console.log(error.code, flags.connected))
  flags.on('change', (change: FollowerChange<'json'>) => console.log(change.key.length))
  await flags.waitReady({ timeout: 1000, signal })
  const copy: Map<string, Load> = new Map(flags)
  for await (const change of flags.changes({ signal })) {
    if (change.kind === 'set') copy.set(change.key, change.value)
  }
}
tabs(new WebSocketServer({ noServer: true }), AbortSignal.timeout(1000)).catch(console.error)

// Each of the following statements must fail to type-check.
// @ts-expect-error
new Node()
// @ts-expect-error
Node.fromEnv({ seeds: 'localhost' })
// @ts-expect-error
new Host(1, { listen: '' })
// @ts-expect-error
node.stats().bytes_in
// @ts-expect-error
new Host(1, { ordering: 'random' })
// @ts-expect-error
node.set('load', 1, { ttl: '1' })
// @ts-expect-error
new Host(1).get('a')?.nothing
// @ts-expect-error
new DurableState()
// @ts-expect-error
node.on('change', (change) => change.name)
// @ts-expect-error
node.on('change', (change) => change.key.length)
// @ts-expect-error
new Host(1).set('a', load)
// @ts-expect-error
new Host(1).promises.shared.set('a', load)
// @ts-expect-error
node.batch((batch) => batch.set('a', undefined))
// @ts-expect-error
node.shared.size.length
// @ts-expect-error
node.createStream().rounds.length
// @ts-expect-error
const isLate = (error: PlasmidError) => error.code === 'ERR_PLASMID_TIMEOUT'
// @ts-expect-error
node.publish({})
// @ts-expect-error
follow('/flags').set('a', 1)
// @ts-expect-error
follow('/flags').on('change', (change) => change.participant)
