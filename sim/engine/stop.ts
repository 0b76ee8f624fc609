/** Stopping a container in a simulated engine: signal, grace, removal, repeated until nothing is left. */
import type { ClaimId } from '../../protocol/base/engine.ts';
import type { Millis } from '../../protocol/base/time.ts';
import { call, inTurn } from './calls.ts';
import { look, observe, tellGone } from './driver.ts';
import { end } from './life.ts';
import { about, type Container, type Driver, type EngineModel, imageOf, isFailing } from './model.ts';

interface Stop {
  engine: EngineModel;
  driver: Driver;
  name: string;
  claim: ClaimId;
  graceMs: Millis;
  /** do not remove the ended container */
  keep: boolean;
  kill: boolean;
  /** time until the next attempt; doubles each time */
  retryMs: Millis;
  done: () => void;
}

const MAX_RETRY_MS = 15_000;
const LOOK_MS = 2;
const REMOVE_MS = 5;

export function stop(
  engine: EngineModel,
  driver: Driver,
  wanted: { name: string; claim: ClaimId; graceMs: Millis; keep?: boolean; kill?: boolean },
): void {
  const { name, claim, graceMs, keep = false, kill = false } = wanted;
  const last = driver.stopping.get(name);
  if (last?.claim === claim && (keep || !last.keep)) return;
  driver.stopping.set(name, { claim, keep });
  inTurn(driver, name, (done) => {
    attempt({ engine, driver, name, claim, graceMs, keep, kill, retryMs: engine.timing.stopRetryMs, done });
  });
}

function attempt(wanted: Stop): void {
  const { engine, driver, name, claim } = wanted;
  if (engine.driver !== driver) return;
  if (driver.outage !== null) return again({ ...wanted, retryMs: engine.timing.stopRetryMs });
  call(engine, driver, {
    ms: LOOK_MS,
    deadlineMs: engine.timing.callMs,
    act: () => (isFailing(engine) ? 'failed' : engine.containers.get(name)),
    next(found) {
      if (found === 'failed') again(wanted);
      else if (found?.seen.claim !== claim) finish(wanted);
      else if (found.seen.state === 'running') signal(wanted, found);
      else goOn(wanted, found);
    },
    lost: () => again(wanted),
  });
}

function again(wanted: Stop): void {
  const next = { ...wanted, retryMs: Math.min(MAX_RETRY_MS, wanted.retryMs * 2) };
  wanted.engine.world.after(about(wanted.engine, wanted.retryMs), () => attempt(next));
}

/**
 * Sends the stop signal. The engine completes the stop even if the agent has ended by then; the ended
 * container then stays.
 */
function signal(wanted: Stop, container: Container): void {
  const { engine, driver, name, graceMs } = wanted;
  const { stopMs, stopCode } = imageOf(engine, container.plan.image);
  // Docker takes whole seconds.
  const mostMs = wanted.kill ? 0 : Math.ceil(graceMs / 1000) * 1000;
  // Docker thaws a container that it stops.
  container.isFenced &&= wanted.kill;
  const isHeard = stopMs <= mostMs && !container.isPaused;
  engine.busy.set(name, 'stopping');
  call(engine, driver, {
    ms: isHeard ? about(engine, stopMs) : mostMs,
    deadlineMs: mostMs + engine.timing.slowCallMs,
    act() {
      engine.busy.delete(name);
      if (engine.containers.get(container.seen.name) !== container || container.seen.state !== 'running')
        return;
      end(engine, container, isHeard ? stopCode : 137);
    },
    next: () => goOn(wanted, container),
    lost: () => again(wanted),
  });
}

/**
 * Removes the container, or keeps it if that was asked for. A container that never ran has no output to keep.
 */
const goOn = (wanted: Stop, container: Container): void =>
  wanted.keep && container.seen.state === 'exited' ? finish(wanted) : remove(wanted, container);

function remove(wanted: Stop, container: Container): void {
  const { engine, driver } = wanted;
  const { name } = container.seen;
  engine.busy.set(name, 'stopping');
  call(engine, driver, {
    ms: about(engine, REMOVE_MS),
    deadlineMs: engine.timing.slowCallMs,
    act() {
      engine.busy.delete(name);
      if (engine.containers.get(name) !== container) return;
      container.run += 1;
      engine.containers.delete(name);
      observe(engine, name);
    },
    next: () => finish(wanted),
    lost: () => again(wanted),
  });
}

function finish({ engine, driver, name, claim, keep, done }: Stop): void {
  const last = driver.stopping.get(name);
  if (last?.claim === claim && last.keep === keep) driver.stopping.delete(name);
  if (keep && engine.containers.get(name)?.seen.claim === claim) look(engine, driver, name);
  else tellGone(driver, name, claim);
  done();
}
