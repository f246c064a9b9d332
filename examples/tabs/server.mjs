import { readFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import { Node } from 'plasmid'
import { WebSocketServer } from 'ws'

const page = await readFile('index.html')
const script = await readFile('node_modules/plasmid/dist/plasmid.js')
const http = createServer((request, response) => {
  const isScript = request.url === '/plasmid.js'
  response.setHeader('content-type', isScript ? 'text/javascript' : 'text/html')
  response.end(isScript ? script : page)
})

const node = Node.fromEnv('shop')
node.publish({ prefix: 'flags/', server: new WebSocketServer({ server: http, path: '/flags' }) })

http.listen(process.env.PORT ?? 8080, '127.0.0.1', () => {
  console.log(`http://127.0.0.1:${http.address().port}`)
})
