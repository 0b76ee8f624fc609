/**
 * A separate program, `relay.ts SOCKET AGENT`: listens on the socket that containers mount, and forwards its
 * connections to the agent. A bind mount stays tied to one inode, so a socket that each new agent recreated
 * would be dead in running containers (rule A1). The relay keeps running through upgrades, so it does not
 * parse what it relays, and imports no other file.
 */
import { statSync } from 'node:fs';
import { connect, createServer, type Socket } from 'node:net';
import { basename, dirname } from 'node:path';

/** Connections wait this long for an agent that restarts. */
const WAIT_MS = 30_000;
const RETRY_MS = 100;
const LOOK_MS = 1_000;
const MAX_CONNECTIONS = 1_024;

const paths = process.argv.slice(2);
// Both sockets lie in one folder, whose path may be too long for the address of a socket.
process.chdir(dirname(paths[0] ?? ''));
const [socketPath = '', agentPath = ''] = paths.map((path) => basename(path));

function forward(client: Socket, deadline: number): void {
  const agent = connect({ path: agentPath, allowHalfOpen: true });
  const retry = (): void => {
    if (performance.now() < deadline) setTimeout(forward, RETRY_MS, client, deadline);
    else client.destroy();
  };
  agent.on('error', retry).once('connect', () => {
    agent.off('error', retry).on('error', () => client.destroySoon());
    client.once('close', () => agent.destroySoon());
    client.once('end', () => probe(client));
    client.pipe(agent).pipe(client);
  });
}

/** Detects that a half-closed client has disconnected: an empty write then fails. */
function probe(client: Socket): void {
  if (client.writable) client.write('', () => setTimeout(probe, LOOK_MS, client));
}

const server = createServer({ allowHalfOpen: true, pauseOnConnect: true }, (client) => {
  client.on('error', () => undefined);
  forward(client, performance.now() + WAIT_MS);
});
server.maxConnections = MAX_CONNECTIONS;
server.listen(socketPath, () => {
  server.on('error', () => undefined);
  const inode = (): number | undefined => statSync(socketPath, { throwIfNoEntry: false })?.ino;
  const own = inode();
  // Deleting the socket ends the relay.
  setInterval(() => inode() === own || process.exit(), LOOK_MS);
});
process.title = 'shoal-socket';
// Without a handler, pid 1 of a container would ignore SIGTERM.
process.once('SIGTERM', () => process.exit());
