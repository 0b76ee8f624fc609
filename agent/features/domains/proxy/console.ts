/**
 * The socket by which Caddy reaches the published console. The first visitor starts the console's process,
 * which ends when it is idle.
 */
import { type ChildProcess, type ForkOptions, fork } from 'node:child_process';
import { existsSync, rmSync } from 'node:fs';
import { createServer, type Server, type Socket } from 'node:net';
import { join } from 'node:path';
import { resetOomScore } from '../../../base/system/oom.ts';
import { CONSOLE_SOCKET } from './admin.ts';

const PROGRAM = new URL('../../../../cli/console/server/published.ts', import.meta.url);
const OPTIONS: ForkOptions = { execArgv: [], cwd: '/', stdio: 'ignore' };

/**
 * Returns the function that opens the socket for an access rule, and closes it for null. Another rule ends
 * all sessions. `api`: the path of the agent's socket.
 */
export function createConsoleServer(
  folder: string,
  api: string,
  mesh: string,
): (rule: string | null) => void {
  const path = join(folder, CONSOLE_SOCKET);
  let server: Server | undefined;
  let child: ChildProcess | undefined;
  let present: string | null = null;
  const handOver = (socket: Socket): void => {
    try {
      if (!child?.connected)
        child = resetOomScore(fork(PROGRAM, [api, mesh], OPTIONS).on('error', () => undefined));
      child.send('connection', socket, (error) => error && socket.destroy());
    } catch {
      // The host has no memory or descriptor left for a process.
      socket.destroy();
    }
  };
  return (rule) => {
    // Check that the socket still exists, since each new Caddy gets a new folder.
    if (rule === present && (rule === null || existsSync(path))) return;
    present = rule;
    server?.close();
    child?.kill();
    [server, child] = [undefined, undefined];
    if (rule === null || !existsSync(folder)) return;
    rmSync(path, { force: true });
    server = createServer({ pauseOnConnect: true }, handOver)
      .on('error', () => undefined)
      .listen(path)
      .unref();
  };
}
