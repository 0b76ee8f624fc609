// Fills the history all the time: the orders of a client on each host and of one outside, alerts, and
// `shoal status`.

import { spawn } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import type { Fix } from '../../protocol/base/contract/problems.ts';
import { fixText } from '../../protocol/base/words/fixes.ts';
import type { Host } from '../hosts/bed.ts';
import { cli } from '../hosts/scenario.ts';
import type { Told } from './history.ts';
import type { World } from './world.ts';

const CLIENT = join(import.meta.dirname, 'client.ts');
const STATUS_EVERY_MS = 5_000;
const DAY_MS = 86_400_000;

/** A problem, as `--json` and the webhook have it. */
interface Problem {
  key: string;
  subject?: { name: string };
  text: string;
  cause: string | null;
  done: string | null;
  fixes?: Fix[];
  command: string;
}

export const toldOf = ({ key, subject, text, cause, done, fixes = [], command }: Problem): Told => ({
  key,
  subject: subject?.name ?? '',
  text: [text, cause, done, ...fixes.map(fixText), `\`${command}\``].filter(Boolean).join('; '),
});

export interface Watch {
  /** Brings the orders and alerts of the history up to date. */
  read(): void;
  /** The clients on the hosts end with their hosts. */
  stop(): void;
}

export function startWatch({ bed, bind, history, folder, receiver }: World): Watch {
  const file = join(folder, 'orders.jsonl');
  writeFileSync(file, '');
  const addresses = bed.hosts().map(({ address }) => address);
  const outside = spawn(process.execPath, [CLIENT, 'outside', file, bind.server, ...addresses], {
    stdio: 'ignore',
  });
  let isOver = false;
  /** An action fails while its host is off. */
  const repeat = async (pauseMs: number, action: () => Promise<unknown>): Promise<void> => {
    for (; !isOver; await pause(pauseMs)) await action().catch(() => undefined);
  };
  const ask = async (host: Host): Promise<void> => {
    const at = Date.now();
    const { code } = await cli(host, 'status');
    history.verdicts.push({ host: host.name, at, end: Date.now(), code });
  };
  for (const host of bed.hosts()) {
    const argv = [process.execPath, CLIENT, host.name, file, '', host.address];
    void repeat(1_000, async () => bed.exec(host.index, argv, { timeoutMs: DAY_MS }));
    void repeat(STATUS_EVERY_MS, () => ask(host));
  }
  return {
    read() {
      const lines = readFileSync(file, 'utf8')
        .split('\n')
        .slice(history.orders.length + history.entries.length, -1);
      for (const one of lines.map((line) => JSON.parse(line)))
        ('item' in one ? history.orders : history.entries).push(one);
      history.alerts = receiver
        .hooked('/alerts')
        .flatMap(({ alerts, at }) =>
          alerts
            .filter(({ state }) => state === 'firing')
            .map((alert) => ({ ...toldOf(alert), at: performance.timeOrigin + at })),
        );
    },
    stop() {
      isOver = true;
      outside.kill();
    },
  };
}
