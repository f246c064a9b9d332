'use strict'
// A Socket.IO server with the adapter of the package in its argument. It sends its port to its
// parent, and closes when the parent disconnects.

const { join } = require('node:path')
const { Server } = require('../../../js/node_modules/socket.io')
const { createAdapter } = require(join(process.argv[2], 'lib/socket.io.js'))

// A busy machine must not make a server give up on another one.
const io = new Server(0, { adapter: createAdapter({ heartbeatTimeout: 3_600_000 }) })
io.on('connection', (socket) => {
  socket.on('line', (line) => io.emit('line', line))
  socket.on('servers', async (answer) => answer(await io.sockets.adapter.serverCount()))
  socket.on('sockets', async (answer) => {
    const sockets = await io.timeout(60_000).fetchSockets()
    answer(sockets.map(({ id }) => id))
  })
})
// A gap and an unreadable message are warnings.
process.on('warning', () => process.exit(1))
process.on('disconnect', () => io.close())
process.send(io.httpServer.address().port)
