/** The files behind the socket that containers mount. They lie beside the agent's own socket, which no other agent shares. */
import { resolve } from 'node:path';

export interface SocketPaths {
  folder: string;
  /** the keeper listens here, and containers mount this file */
  mounted: string;
  /** the agent listens here for the keeper */
  agent: string;
}

export function socketPaths(agentSocket: string): SocketPaths {
  const folder = resolve(`${agentSocket}.d`);
  return { folder, mounted: `${folder}/docker.sock`, agent: `${folder}/shoal.sock` };
}
