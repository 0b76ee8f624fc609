/** Asks DNS and `shoal status` while the agents are busy. */
import { once } from 'node:events';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout as pause } from 'node:timers/promises';
import { type Host, pipeFrom } from './lan.ts';
import { showsStatus } from './programs.ts';

export type Sample = number | 'never';

const STATUS_PAUSE_MS = 2_000;

/** Asks until the returned function is called, which gives the milliseconds of all answers. */
export async function keepAsking(host: Host): Promise<() => Promise<{ dns: Sample[]; status: Sample[] }>> {
  const dns: Sample[] = [];
  const status: Sample[] = [];
  const asker = pipeFrom(host, [process.execPath, join(import.meta.dirname, 'ask-dns.ts')]);
  const lines = createInterface(asker.stdout);
  await once(lines, 'line', { signal: AbortSignal.timeout(30_000) });
  lines.on('line', (line) => dns.push(line === 'never' ? line : Number(line)));
  let isOver = false;
  const askStatus = async (): Promise<void> => {
    while (!isOver) {
      const from = performance.now();
      const isShown = await showsStatus(host);
      status.push(isShown ? performance.now() - from : 'never');
      await pause(STATUS_PAUSE_MS);
    }
  };
  const asking = askStatus();
  return async () => {
    isOver = true;
    asker.stdin.end();
    await asking;
    return { dns, status };
  };
}
