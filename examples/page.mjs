// Shows a cluster in the browser, live, and lets you write its shared keys.
//
//     node page.mjs shop         # then open the address that it prints
//     node page.mjs shop 8080    # at this port
//
// The process is a member of the cluster, and serves page.html by itself.

import { readFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { text } from 'node:stream/consumers'
import { Node } from 'plasmid'

const MAX_VALUE_BYTES = 1024 * 1024
const MAX_SHOWN = 1000 // characters of a value

const [cluster = 'shop', port = 0] = process.argv.slice(2)
const html = readFileSync(new URL('page.html', import.meta.url))
const node = new Node(cluster)
node.setMaxListeners(Infinity) // each open page adds a listener

const server = createServer(async (request, response) => {
  try {
    await answer(request, response)
  } catch (error) {
    if (response.headersSent) response.destroy()
    else response.writeHead(400).end(error.message)
  }
})
server.listen(port, '127.0.0.1', () => {
  const address = `http://localhost:${server.address().port}`
  node.set('page', address) // published, so that the pages of other members show it
  console.log(address)
})
// When the process exits, the node leaves the cluster.
for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => process.exit())

async function answer(request, response) {
  // Other sites must not write. CORS stops their PUT and DELETE requests, because this server
  // answers no preflight. The check of the Host header stops DNS rebinding.
  if (!/^(localhost|127\.0\.0\.1)(:\d+)?$/.test(request.headers.host)) {
    return response.writeHead(403).end('Open this page as http://localhost')
  }
  const { pathname, searchParams } = new URL(request.url, 'http://localhost')
  switch (`${request.method} ${pathname}`) {
    case 'GET /':
      // Forbid frames, to prevent clickjacking.
      response.setHeader('content-security-policy', "frame-ancestors 'none'")
      return response.setHeader('content-type', 'text/html').end(html)
    case 'GET /changes':
      return follow(request, response)
    case 'PUT /shared':
      if (Number(request.headers['content-length'] ?? Infinity) > MAX_VALUE_BYTES) {
        return response.writeHead(413).end('Send at most 1 MiB, with a Content-Length')
      }
      node.shared.set(searchParams.get('key'), await text(request))
      return response.end()
    case 'DELETE /shared':
      node.shared.delete(searchParams.get('key'))
      return response.end()
    default:
      return response.writeHead(404).end('There is no such page')
  }
}

// Sends the changes as server-sent events. The id of each event is the cursor after it. A browser
// that connects again sends the last id, and continues there.
function follow(request, response) {
  const id = request.headers['last-event-id']
  let cursor = id ? Buffer.from(id, 'base64url') : undefined

  const send = () => {
    // A slow browser gets fewer changes: only the newest value of each key.
    while (!response.writableNeedDrain) {
      const page = node.readChanges({ cursor, limit: 100 })
      if (page.changes.length === 0) return
      cursor = page.cursor
      const data = JSON.stringify(page.changes.map(plain))
      response.write(`id: ${cursor.toString('base64url')}\ndata: ${data}\n\n`)
    }
  }

  response.writeHead(200, { 'content-type': 'text/event-stream', 'cache-control': 'no-store' })
  response.write(`retry: 1000\nevent: node\ndata: ${JSON.stringify({ cluster, id: node.id })}\n\n`)
  node.on('change', send)
  response.on('drain', send)
  response.on('close', () => node.off('change', send))
  send()
}

// The fields that the page shows. A value can be very long, and can be bytes that are not text.
function plain({ kind, shared, participant, key, value = '' }) {
  const shown = `${value.slice(0, MAX_SHOWN)}${value.length > MAX_SHOWN ? '…' : ''}`
  return { kind, shared, participant, key, value: shown }
}
