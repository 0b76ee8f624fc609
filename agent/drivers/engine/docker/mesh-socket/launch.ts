/** Starts the relay so that it outlives the agent. */
import { fileURLToPath } from 'node:url';
import { launchApart } from '../apart.ts';
import type { Connection } from '../connection.ts';
import type { SocketPaths } from './paths.ts';

const RELAY = fileURLToPath(new URL('./relay.ts', import.meta.url));

export const launchRelay = (
  connection: Connection,
  { mounted, agent }: SocketPaths,
  ms: number,
): Promise<void> =>
  launchApart(connection, 'shoal-socket', ['--max-semi-space-size=1', RELAY, mounted, agent], ms);
