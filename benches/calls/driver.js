'use strict'
// Times the calls of table.toml in JavaScript. calls.py inserts them, and explains the protocol.
/* eslint no-unused-vars: off */

const { createSocket } = require('node:dgram')
const { once } = require('node:events')
const { readFileSync } = require('node:fs')
const { createInterface } = require('node:readline')
const { finished } = require('node:stream/promises')
const { setImmediate } = require('node:timers/promises')
const plasmid = require('../../js')
const WebSocket = require('../../js/node_modules/ws')

const { DurableState, Gossiper, Host, Node } = plasmid
const [KEY, VALUE, FEW, MEMBER] = ['few/0', 'a value of thirty-two characters', 'few/', 'm0']
const DAY = { ttl: 86_400_000 }
const options = { cluster: 'calls' }

let turn = 0
const fresh = () => (++turn % 2 ? 'a' : 'b')

async function pull(target, source) {
  const stream = target.createStream()
  await finished(stream.pipe(source.exchange()).pipe(stream))
}

async function udp() {
  const socket = createSocket('udp4').bind(0, '127.0.0.1')
  await once(socket, 'listening')
  return socket
}

async function follow() {
  const follower = plasmid.follow('ws://127.0.0.1:8080', { WebSocket })
  await follower.waitReady()
  return follower
}

function now() {
  const { user, system } = process.cpuUsage()
  return (user + system) / 1e6
}

async function main() {
  const snapshot = readFileSync('snapshot')
  const [host, spare, watched] = [1, 2, 3].map(() => Host.restore(snapshot, options))
  const [peer, guest, gossiped] = ['peer', 'guest', 'gossiped'].map((id) => new Host(id, options))
  await pull(peer, host)
  await pull(host, peer)
  await pull(gossiped, host)
  const gossiper = new Gossiper(gossiped, { address: 'here' })
  const onUdp = plasmid.gossip(await udp(), options)
  const node = new Node('calls', { id: 'node' })
  await node.waitReady()
  await pull(node, host)
  const mate = new Node('calls', { id: 'mate' })
  await mate.waitJoined()
  for (let left = Number(process.argv[2]); left--;) watched.messages('other/').next()
  const server = new WebSocket.Server({ host: '127.0.0.1', port: 8080 })
  gossiped.publish({ prefix: 'flags/', server })
  const follower = await follow()
  const [shared, totals] = [host.shared, host.totals(FEW)]

  // Each call has a function of its own, which V8 optimises by itself.
  const calls = {
    // The calls go here.
  }
  for await (const line of createInterface(process.stdin)) {
    const [call, count] = line.split(' ').map(Number)
    console.log(String(await calls[call](count)))
  }
  process.exit()
}

main()
