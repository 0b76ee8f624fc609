/**
 * Wraps the engine so that starts can be disabled. While a host leaves, its core still runs, and would
 * restart the stopped tasks as if they had failed.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import type { ClaimId, EngineEvent } from '../../protocol/base/engine.ts';
import type { State } from '../../protocol/base/state.ts';
import { stopGraceOf } from '../../protocol/reconcile/containers/plan.ts';
import type { Log } from '../base/system/log.ts';
import type { Engine } from '../drivers/engine/engine.ts';
import type { Loop } from './loop.ts';

export interface EngineWithStopMode extends Engine {
  /**
   * From now on containers are only stopped and removed. Returns the claims of the started containers by
   * name, until each is gone. The core does not know them all: a removal ends its claims, also those whose
   * starts are in progress.
   */
  retire(): ReadonlyMap<string, ClaimId>;
}

export function withStopOnlyMode(engine: Engine): EngineWithStopMode {
  let retired = false;
  const started = new Map<string, ClaimId>();
  const hear = (event: EngineEvent): void => {
    if (event.event === 'gone' && started.get(event.name) === event.claim) started.delete(event.name);
    if (event.event === 'startFailed')
      for (const [name, claim] of started) if (claim === event.claim) started.delete(name);
  };
  return {
    ...engine,
    start: (report) =>
      engine.start((event) => {
        hear(event);
        report(event);
      }),
    perform: (op) => {
      if (!retired && op.op === 'start') started.set(op.container.name, op.container.claim);
      if (!retired || op.op === 'inventory') engine.perform(op);
      // Remove containers instead of keeping them for `logs`: nothing will read their output after the host
      // has left.
      else if (op.op === 'stop') engine.perform({ ...op, keep: false });
    },
    retire: () => {
      retired = true;
      return started;
    },
  };
}

/** Timeout for all containers to stop. `shoal leave` waits a little longer. */
const STOP_ALL_MS = 120_000;
/** Timeout for an engine that is down: it may only be restarting. */
const AWAY_MS = 30_000;
/**
 * Longest `stop_grace_period` that a leaving host honours. The engine must kill and remove containers after
 * it; the command's help names the limit.
 */
const MAX_GRACE_MS = 100_000;

interface Leaving {
  engine: Pick<EngineWithStopMode, 'retire' | 'perform'>;
  loop: Pick<Loop, 'read'>;
}

/** Stops all containers of this host and waits until they are gone or the time is over. */
export async function stopOwnContainers({ engine, loop }: Leaving, log: Log): Promise<void> {
  const started = engine.retire();
  const stopped = new Set<string>();
  const stop = (name: string, claim: ClaimId, graceMs: number): void => {
    if (!stopped.has(name))
      engine.perform({ op: 'stop', name, claim, graceMs: Math.min(MAX_GRACE_MS, graceMs) });
    stopped.add(name);
  };
  const stopNew = (state: State): void => {
    for (const one of [...state.local.containers.values()])
      stop(one.name, one.claim, stopGraceOf(state, one));
    for (const [name, claim] of [...started]) stop(name, claim, state.config.tunables.stopGraceMs);
  };
  loop.read(stopNew);
  const since = Date.now();
  const left = (): number =>
    loop.read(({ local }) => new Set([...local.containers.keys(), ...started.keys()]).size);
  const timeoutMs = (): number => loop.read(({ local }) => (local.engineDown === '' ? STOP_ALL_MS : AWAY_MS));
  while (left() > 0 && Date.now() - since < timeoutMs()) {
    await sleep(100);
    loop.read(stopNew);
  }
  if (left() > 0)
    log('warn', `${left()} containers did not stop in time and are still running: stop them with docker`);
}
