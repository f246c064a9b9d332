import { createAdapter } from 'plasmid/socket.io'
import { Server } from 'socket.io'

const io = new Server(Number(process.env.PORT), { adapter: createAdapter({ cluster: 'chat' }) })
io.on('connection', (socket) => socket.on('line', (line) => io.emit('line', line)))
