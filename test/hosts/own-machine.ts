// A stand-in for this machine, with its own network and its own folder of beds. Beds beside it can't disturb
// a test there.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { type Result, run } from './run.ts';
import { BEDS_DIR } from './state.ts';

const START = `mount -t tmpfs tmpfs /run; mount -t tmpfs tmpfs ${BEDS_DIR}; mount -t tmpfs tmpfs /sys/fs/cgroup
echo up; exec cat`;

export interface OwnMachine {
  run(...argv: string[]): Promise<Result>;
  end(): void;
}

export async function openOwnMachine(): Promise<OwnMachine> {
  const holder = spawn('unshare', ['--mount', '--net', 'sh', '-ec', START]);
  const [said] = await Promise.race([once(holder.stdout, 'data'), once(holder.stderr, 'data')]);
  if (String(said).trim() !== 'up') throw new Error(`the namespaces were not made: ${said}`);
  return {
    run: (...argv) => run(['nsenter', '--mount', '--net', '--target', `${holder.pid}`, ...argv]),
    end: () => holder.stdin.end(),
  };
}
