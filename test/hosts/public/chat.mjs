// A server of Socket.IO, which keeps its sessions in memory.
import { Server } from 'socket.io';

process.on('SIGTERM', () => process.exit(0));
new Server(80).on('connection', (socket) => socket.on('who', (answer) => answer(process.env.SHOAL_TASK)));
