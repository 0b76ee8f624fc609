/**
 * The process of the published console: `published.ts SOCKET MESH`. Its agent hands it the connections of the
 * proxy, which has admitted them.
 */
import type { Socket } from 'node:net';
import { agentAt } from './agents.ts';
import { consoleServer } from './serve.ts';

const IDLE_MS = 60_000;

const [api = '', mesh = ''] = process.argv.slice(2);
const agents = [agentAt('socket', api, { name: 'console', right: 'read' }, {})];
const ready = consoleServer({ agents, mesh, isReadOnly: true, tell: () => undefined }, null);

let open = 0;
const idle = setInterval(() => open === 0 && process.exit(), IDLE_MS);
process.on('disconnect', () => process.exit());
process.on('message', async (_, handle) => {
  const socket = handle as Socket | undefined;
  if (!socket) return;
  open += 1;
  socket
    .on('error', () => undefined)
    .on('close', () => {
      open -= 1;
      idle.refresh();
    });
  (await ready).server.emit('connection', socket);
});
