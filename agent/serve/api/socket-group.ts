/** Opens the agent's socket to the group that may use Docker's socket. Its members already have root access. */
import { chmodSync, chownSync, statSync } from 'node:fs';
import type { Server } from 'node:http';
import type { Log } from '../../base/system/log.ts';

const GROUP_MAY_USE = 0o060;
/** Docker may start after the agent. */
const LOOK_MS = 2_000;

export function shareSocketWithGroup(server: Server, socket: string, dockerSocket: string, log: Log): void {
  const share = (): void => {
    try {
      const docker = statSync(dockerSocket, { throwIfNoEntry: false });
      if (!docker) return;
      if ((docker.mode & GROUP_MAY_USE) === GROUP_MAY_USE) {
        chownSync(socket, -1, docker.gid);
        chmodSync(socket, 0o660);
      }
    } catch (error) {
      log('warn', `only this user may use ${socket}: ${error instanceof Error ? error.message : error}`);
    }
    clearInterval(timer);
  };
  const timer = setInterval(share, LOOK_MS).unref();
  server.once('close', () => clearInterval(timer));
  share();
}
