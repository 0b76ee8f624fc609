/**
 * The agent's driver for the simulated engine: connection, events and inventories. It behaves like
 * `agent/drivers/engine`.
 */
import type { EngineEvent, ObservedContainer } from '../../protocol/base/engine.ts';
import { randomFraction } from '../../protocol/base/random.ts';
import { call, inTurn } from './calls.ts';
import { about, type Driver, type EngineModel, isFailing, SERVER_ERROR } from './model.ts';

const LIST_MS = 8;
const MAX_LIST_RETRY_MS = 15_000;

/** Starts the driver of an agent. It reports `up`, then the inventory, then events. */
export function attach(engine: EngineModel, report: (event: EngineEvent) => void): void {
  const driver: Driver = {
    report,
    outage: 'it is not connected yet',
    isConnecting: false,
    reported: new Map(),
    lanes: new Map(),
    stopping: new Map(),
    underWay: new Set(),
    observing: new Set(),
  };
  engine.driver = driver;
  connect(engine, driver);
  audit(engine, driver);
}

export function detach(engine: EngineModel): void {
  engine.driver = null;
  engine.frozen.clear();
  for (const { isFenced, seen } of engine.containers.values())
    if (isFenced)
      Object.assign(seen, { isPaused: true, health: seen.health === 'none' ? 'none' : 'unhealthy' });
  for (const [name, what] of engine.busy) if (what === 'starting') engine.busy.delete(name);
}

/** Tries to connect until the engine answers. The first failure is reported as `down`. */
export function connect(engine: EngineModel, driver: Driver): void {
  if (driver.isConnecting || engine.driver !== driver) return;
  driver.isConnecting = true;
  const again = (reason: string): void => {
    sayDown(driver, reason);
    engine.world.after(engine.timing.reconnectMs, () => {
      driver.isConnecting = false;
      connect(engine, driver);
    });
  };
  if (!engine.isUp) {
    // `startEngine` connects again.
    driver.isConnecting = false;
    return sayDown(driver, 'there is no such socket');
  }
  call(engine, driver, {
    ms: about(engine, LIST_MS),
    deadlineMs: engine.timing.callMs,
    act: () => isFailing(engine),
    next(failed) {
      if (failed) return again(SERVER_ERROR);
      driver.isConnecting = false;
      driver.outage = null;
      driver.report({ event: 'up', info: engine.info });
      listForSession(engine, driver);
    },
    lost: again,
  });
}

/** Reports an outage, but only once. */
export function sayDown(driver: Driver, reason: string): void {
  const isNew = driver.outage === null || driver.outage === 'it is not connected yet';
  driver.outage = reason;
  if (isNew) driver.report({ event: 'down', reason });
}

/** Reports a hanging engine as down, when the next ping times out. */
export function noticeHang(engine: EngineModel): void {
  const { trouble, timing } = engine;
  const afterMs = timing.callMs + timing.pingEveryMs * randomFraction(engine.world.random);
  engine.world.after(afterMs, () => {
    if (engine.trouble === trouble && trouble.hangs && engine.driver?.outage === null)
      sayDown(engine.driver, 'the engine did not answer a ping');
  });
}

/** Lists all containers at intervals, in case an event was lost. */
function audit(engine: EngineModel, driver: Driver): void {
  engine.world.after(engine.timing.auditMs, () => {
    if (engine.driver !== driver) return;
    if (driver.outage === null) listForSession(engine, driver);
    audit(engine, driver);
  });
}

/** Lists the containers for the connection. If that fails, the engine counts as down. */
function listForSession(engine: EngineModel, driver: Driver): void {
  list(engine, driver, (reason) => {
    if (driver.outage !== null) return;
    sayDown(driver, reason);
    engine.world.after(engine.timing.reconnectMs, () => connect(engine, driver));
  });
}

/**
 * Lists the containers for the core, and tries again until the engine answers. If the engine is down, the
 * inventory after its next start replaces this one.
 */
export function inventory(engine: EngineModel, driver: Driver, retryMs = engine.timing.stopRetryMs): void {
  if (engine.driver !== driver || driver.outage !== null) return;
  const nextMs = Math.min(MAX_LIST_RETRY_MS, retryMs * 2);
  const again = (): void => inventory(engine, driver, nextMs);
  list(engine, driver, () => engine.world.after(about(engine, retryMs), again));
}

function list(engine: EngineModel, driver: Driver, failed: (reason: string) => void): void {
  call(engine, driver, {
    ms: about(engine, LIST_MS),
    deadlineMs: engine.timing.callMs,
    act: () => (isFailing(engine) ? null : [...engine.containers.values()].map(({ seen }) => ({ ...seen }))),
    next(containers) {
      if (!containers) return failed(SERVER_ERROR);
      driver.reported.clear();
      for (const container of containers) remember(driver, container);
      driver.report({ event: 'inventory', containers });
    },
    lost: failed,
  });
}

const remember = (driver: Driver, seen: ObservedContainer): void =>
  void driver.reported.set(seen.name, { claim: seen.claim, text: JSON.stringify(seen) });

/** Inspects a container that has changed, after the operations that are under way on it. */
export function observe(engine: EngineModel, name: string): void {
  const { driver, trouble } = engine;
  if (trouble.hangs || !engine.isUp) trouble.unseen.push(name);
  if (!driver || trouble.hangs || trouble.losesEvents || !engine.isUp || driver.observing.has(name)) return;
  driver.observing.add(name);
  inTurn(driver, name, (done) => {
    driver.observing.delete(name);
    if (engine.driver === driver) look(engine, driver, name);
    done();
  });
}

export function look(engine: EngineModel, driver: Driver, name: string): void {
  const container = engine.containers.get(name);
  const last = driver.reported.get(name);
  if (!container) {
    if (last) tellGone(driver, name, last.claim);
    return;
  }
  const seen = { ...container.seen };
  if (last?.text === JSON.stringify(seen)) return;
  remember(driver, seen);
  driver.report({ event: 'changed', container: seen });
}

export function tellStarted(driver: Driver, { seen }: { seen: ObservedContainer }): void {
  const container = { ...seen };
  driver.report({ event: 'started', container });
  remember(driver, container);
  if (container.state !== 'running') driver.report({ event: 'changed', container: { ...container } });
}

export function tellGone(driver: Driver, name: string, claim: string): void {
  if (driver.reported.get(name)?.claim === claim) driver.reported.delete(name);
  driver.report({ event: 'gone', name, claim });
}
