/** Starts the relay so that it outlives the agent. */
import { fileURLToPath } from 'node:url';
import type { DockerApi } from '../connection.ts';
import { launchDetached } from '../detached.ts';
import type { RelaySocketPaths } from './paths.ts';

const RELAY = fileURLToPath(new URL('./relay.ts', import.meta.url));

export const launchRelay = (
  connection: DockerApi,
  { mounted, agent }: RelaySocketPaths,
  ms: number,
): Promise<void> =>
  launchDetached(connection, 'shoal-socket', ['--max-semi-space-size=1', RELAY, mounted, agent], ms);
