/** Asks an agent that has opened stored data. */
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { expect } from 'vitest';
import { endAgent, type Host, on, startAgent, until } from '../hosts.ts';
import { LEDGER } from './releases.ts';

export const json = async (host: Host, command: string): Promise<{ data: unknown }> => {
  const { code, out, err } = await on(host, ...command.split(' '), '--json');
  expect(code, err).toBe(0);
  return JSON.parse(out);
};

/**
 * Waits until blog_db has the content of its two secrets and two configs. The process engine names files by
 * variables.
 */
export function untilMounted(host: Host, password: string): Promise<void> {
  const files =
    '$MOUNT_RUN_SECRETS_PASSWORD $MOUNT_RUN_SECRETS_TOKEN $MOUNT_GREETING $MOUNT_ETC_CONF_D/site.conf';
  return until(`blog_db has ${password}`, async () => {
    const { out } = await on(host, 'exec', 'blog_db', 'sh', '-c', `cat ${files}`);
    return out === `${password}\nfrom-a-file\ngood-morning\nfrom-a-folder\n`;
  });
}

export const untilReadsLedger = (host: Host, service: string): Promise<void> =>
  until(`${service} reads the last row`, async () => {
    const { out } = await on(host, 'exec', service, 'sh', '-c', 'cat $MOUNT_DATA/ledger');
    return out === `${LEDGER}the last row\n`;
  });
/**
 * Restores a backup without the hosts bee and cat. Returns a line for each item, with its action or error.
 */
export async function restoreBackup(host: Host, file: string): Promise<string[]> {
  const { out } = await on(host, 'restore', '--json', '--users', '--host', 'bee=', '--host', 'cat=', file);
  const rows: { name: string; action: string; error: string | null }[] = JSON.parse(out).data;
  return rows.map(({ name, action, error }) => `${name}: ${error ?? action}`);
}

/** A mute lasts 30 days at most, so this opens a copy of the disk with an agent whose clock is set back. */
export async function unmuteOnThatDay(copy: Host, folder: string, madeAt: string): Promise<unknown> {
  execFileSync('tar', ['-xzf', join(folder, 'data.tar.gz'), '-C', copy.dir]);
  const shiftMs = Date.parse(madeAt) + 3_600_000 - Date.now();
  // The launcher may first bundle the sources, and that step compares the time with that of files.
  const clock = `const now = Date.now;
    if (!process.argv[1].endsWith('checkout.ts')) Date.now = () => now() + ${shiftMs};`;
  const NODE_OPTIONS = `--import=data:text/javascript,${encodeURIComponent(clock)}`;
  const agent = await startAgent(copy, ['--engine', 'none', '--socket', copy.socket], { NODE_OPTIONS });
  const answer = await on(copy, 'alerts', 'unmute', 'eel');
  await endAgent(agent, 'SIGTERM');
  return answer;
}
