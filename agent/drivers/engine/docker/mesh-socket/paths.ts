/**
 * The files behind the socket that containers mount. They lie beside the agent's own socket, which no other
 * agent shares.
 */
import { openSync } from 'node:fs';
import { basename, dirname, resolve } from 'node:path';

export interface RelaySocketPaths {
  folder: string;
  /** the relay listens here, and containers mount this file */
  mounted: string;
  /** the agent listens here for the relay */
  agent: string;
}

export function relaySocketPaths(agentSocket: string, isReadOnly = false): RelaySocketPaths {
  const folder = resolve(`${agentSocket}.d`);
  const end = isReadOnly ? '-ro.sock' : '.sock';
  return { folder, mounted: `${folder}/docker${end}`, agent: `${folder}/shoal${end}` };
}

const MAX_ADDRESS_LENGTH = 107;
const openFolders = new Map<string, number>();

/**
 * Returns the address of a socket file. The kernel limits socket paths to 107 bytes, so a longer path goes
 * through a file descriptor of its folder.
 */
export function unixSocketAddress(path: string): string {
  if (Buffer.byteLength(path) <= MAX_ADDRESS_LENGTH) return path;
  const folder = dirname(path);
  if (!openFolders.has(folder)) openFolders.set(folder, openSync(folder, 'r'));
  return `/proc/self/fd/${openFolders.get(folder)}/${basename(path)}`;
}
