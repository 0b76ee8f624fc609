/** Finds the processes that ssh has started on a host to reach its agent. */
import { readdirSync, readFileSync } from 'node:fs';
import { tryOr } from '../../protocol/base/failures/try-or.ts';

const partsOf = (pid: string, file: string): string[] =>
  tryOr([], () => readFileSync(`/proc/${pid}/${file}`, 'utf8').split('\0'));

/** Returns the pids of the `shoal __connect` whose flags or variables name this socket. */
export function connectorsTo(socket: string): number[] {
  const isConnector = (pid: string): boolean => {
    const words = partsOf(pid, 'cmdline');
    if (!words.includes('__connect')) return false;
    return words.includes(socket) || partsOf(pid, 'environ').includes(`SHOAL_SOCKET=${socket}`);
  };
  return readdirSync('/proc').filter(isConnector).map(Number);
}
