import { createServer } from 'node:http'
import { Node } from 'plasmid'
import { WebSocketServer } from 'ws'

// This stands for your own check of a session.
const isSignedIn = async (token) => token === process.env.TOKEN

const publisher = Node.fromEnv('shop').publish({ prefix: 'flags/' })
const http = createServer()
const sockets = new WebSocketServer({
  server: http,
  maxPayload: 1024,
  async verifyClient({ req }, done) {
    const token = new URLSearchParams(req.url.split('?')[1]).get('token')
    done(await isSignedIn(token).catch(() => false))
  },
})
sockets.on('connection', (socket) => publisher.accept(socket))

http.listen(process.env.PORT ?? 8080, '127.0.0.1', () => {
  console.log(`http://127.0.0.1:${http.address().port}`)
})
