// A member of a cluster over UDP, with metrics on the same port of TCP. Usage: udp.mjs IPV4 PORT
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { createServer } from 'node:http'
import { gossipFromEnv } from 'plasmid'

const [ip, port] = process.argv.slice(2)
const socket = createSocket('udp4').bind(Number(port), ip)
await once(socket, 'listening')
const gossiper = gossipFromEnv(socket, { cluster: 'shop' })
const server = createServer((_, response) => response.end(gossiper.metrics()))
server.listen(Number(port), ip).unref()
for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => gossiper.close())

for await (const change of gossiper.host.changes()) console.log(change)
