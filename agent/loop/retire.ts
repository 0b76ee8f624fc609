/**
 * Wraps the engine so that starts can be disabled. While a host leaves, its core still runs, and would restart the
 * stopped tasks as if they had failed.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { stopGraceOf } from '../../protocol/reconcile/plan.ts';
import type { State } from '../../protocol/state.ts';
import type { Engine } from '../engine/engine.ts';
import type { Log } from '../system/log.ts';
import type { Loop } from './loop.ts';

export interface RetirableEngine extends Engine {
  /** from now on containers are only stopped and removed */
  retire(): void;
}

export function retirable(engine: Engine): RetirableEngine {
  let retired = false;
  return {
    ...engine,
    perform: (op) => {
      if (!retired || op.op === 'inventory') engine.perform(op);
      // Remove containers instead of keeping them for `logs`: nothing will read their output after the host has left.
      else if (op.op === 'stop') engine.perform({ ...op, keep: false });
    },
    retire: () => {
      retired = true;
    },
  };
}

/** Timeout for all containers to stop. `shoal leave` waits a little longer. */
const STOP_ALL_MS = 120_000;
/** Timeout for an engine that is down: it may only be restarting. */
const AWAY_MS = 30_000;
/**
 * Longest `stop_grace_period` that a leaving host honours. The engine must kill and remove containers after it; the
 * command's help names the limit.
 */
const LONGEST_GRACE_MS = 100_000;

interface Leaving {
  engine: Pick<RetirableEngine, 'retire' | 'perform'>;
  loop: Pick<Loop, 'read'>;
}

const beingStarted = ({ local }: State): string[] =>
  [...local.work.values()].flatMap(({ phase, container }) =>
    phase === 'starting' && !local.containers.has(container) ? container : [],
  );

/** Stops all containers of this host and waits until they are gone or the time is over. */
export async function stopOwnContainers({ engine, loop }: Leaving, log: Log): Promise<void> {
  engine.retire();
  // Starts that are in progress will still create containers, so wait for these containers too.
  let awaited = loop.read(beingStarted);
  const stopped = new Set<string>();
  const stopNew = (state: State): void => {
    awaited = beingStarted(state).filter((name) => awaited.includes(name));
    for (const container of [...state.local.containers.values()]) {
      const { name, claim } = container;
      const graceMs = Math.min(LONGEST_GRACE_MS, stopGraceOf(state, container));
      if (!stopped.has(name)) engine.perform({ op: 'stop', name, claim, graceMs });
      stopped.add(name);
    }
  };
  loop.read(stopNew);
  const started = Date.now();
  const left = (): number => loop.read(({ local }) => local.containers.size) + awaited.length;
  const timeoutMs = (): number => loop.read(({ local }) => (local.engineDown === '' ? STOP_ALL_MS : AWAY_MS));
  while (left() > 0 && Date.now() - started < timeoutMs()) {
    await sleep(100);
    loop.read(stopNew);
  }
  if (left() > 0)
    log('warn', `${left()} containers did not stop in time and still run: stop them with docker`);
}
