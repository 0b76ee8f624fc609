/**
 * The watchdog: a small program that resumes containers if the agent dies while it copies their volume
 * (rule D21). Arguments: the agent's list of frozen containers, and the engine's address as JSON. Ends when
 * the list is gone.
 */

import { statSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Container } from 'dockerode';
import { connectDocker } from './connection.ts';
import { readFrozenList, THAW_AFTER_SILENT_TICKS, THAW_WATCHDOG_TICK_MS } from './frozen-list.ts';

/** Longer than any grace period that is worth waiting for. */
const CALL_MS = 3_600_000;

const [file = '', target = ''] = process.argv.slice(2);
const touchedAt = (): number | undefined => statSync(file, { throwIfNoEntry: false })?.mtimeMs;

/** Returns the list's last change once the agent has stopped touching it; undefined if the list is gone. */
async function untilSilent(): Promise<number | undefined> {
  let last = touchedAt();
  for (let ticks = 0; last !== undefined && ticks < THAW_AFTER_SILENT_TICKS;) {
    await sleep(THAW_WATCHDOG_TICK_MS);
    const now = touchedAt();
    ticks = now === last ? ticks + 1 : 0;
    last = now;
  }
  return last;
}

const actOn = (container: Container, action: 'unpause' | 'stop' | 'start'): Promise<unknown> =>
  action === 'start' ? container.start() : container[action]();

async function watch(): Promise<void> {
  const last = await untilSilent();
  if (last === undefined) return;
  const connection = connectDocker(JSON.parse(target));
  const act = (id: string, action: 'unpause' | 'stop' | 'start'): Promise<unknown> =>
    connection.call(action, CALL_MS, (docker) => actOn(docker.getContainer(id), action)).catch(() => null);
  const letGo = async ([id, means]: [string, string]): Promise<unknown> => {
    if (means === 'pause') return act(id, 'unpause');
    // The container may still be in its grace period, and an agent may be back by its end.
    await act(id, 'stop');
    return touchedAt() === last && act(id, 'start');
  };
  await Promise.all([...readFrozenList(file)].map(letGo));
  connection.close();
}

// The bundle is CommonJS, which has no await at the top.
void watch();
