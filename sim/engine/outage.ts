/** Outages of a simulated engine: it hangs, stops and comes back. */
import { connect, inventory, noticeHang, observe, sayDown } from './driver.ts';
import { end, running } from './life.ts';
import { type EngineModel, imageOf } from './model.ts';
import { noTrouble } from './trouble.ts';

/**
 * Docker's default stop grace period, and the exit code that Docker shows if it did not see the container
 * end.
 */
const LAST_GRACE_MS = 10_000;
const LOST_CODE = 255;

/** Lets the engine answer nothing until `recover`. */
export function hang(engine: EngineModel): void {
  if (engine.trouble.hangs) return;
  engine.trouble.hangs = true;
  noticeHang(engine);
}

/** Ends all trouble, and starts the engine if it is down. */
export function recover(engine: EngineModel): void {
  if (!engine.isUp) return startEngine(engine);
  const { losesEvents, waiting, unseen } = engine.trouble;
  engine.trouble = noTrouble();
  for (const run of waiting) run();
  const { driver } = engine;
  if (!driver) return;
  if (driver.outage !== null) connect(engine, driver);
  else if (losesEvents) inventory(engine, driver);
  else for (const name of unseen) observe(engine, name);
}

/**
 * Why an engine is down. With live-restore its containers run on; when the power is lost they all end at
 * once.
 */
export type Outage = 'stopped' | 'live-restore' | 'power lost';

export function stopEngine(engine: EngineModel, why: Outage): void {
  if (engine.isUp) breakOff(engine);
  if (why === 'live-restore') return;
  for (const container of engine.containers.values()) {
    if (container.seen.state !== 'running') continue;
    const { stopMs, stopCode } = imageOf(engine, container.plan.image);
    const code = stopMs > (container.seen.stopGraceMs ?? LAST_GRACE_MS) ? 137 : stopCode;
    end(engine, container, why === 'power lost' ? LOST_CODE : code);
  }
}

function breakOff(engine: EngineModel): void {
  engine.isUp = false;
  engine.busy.clear();
  engine.trouble = { ...noTrouble(), waiting: engine.trouble.waiting };
  const broken = [...engine.requests];
  engine.requests.clear();
  for (const request of broken) request.breakOff('socket hang up');
  if (engine.driver) sayDown(engine.driver, 'connection refused');
}

/**
 * Starts the engine. If a container ran on, its networks are still there, and the engine keeps its start id.
 */
export function startEngine(engine: EngineModel, startId = nextStartId(engine)): void {
  if (engine.isUp) return;
  engine.isUp = true;
  engine.starts += 1;
  if (running(engine).length === 0) engine.info = { ...engine.info, startId };
  const { waiting } = engine.trouble;
  engine.trouble = noTrouble();
  for (const run of waiting) run();
  if (engine.driver) connect(engine, engine.driver);
}

const nextStartId = ({ info, starts }: EngineModel): string => `${info.startId.split('+')[0]}+${starts}`;

/** Stops and starts the engine. All containers end, and none is removed. */
export function restart(engine: EngineModel, startId: string, why: Outage = 'power lost'): void {
  stopEngine(engine, why);
  startEngine(engine, startId);
}
