/**
 * A container engine in virtual time, with the agent's driver for it. The engine outlives the agent; each new
 * agent attaches to it again. `test/long/engine/model-conformance.test.ts` compares it with a real dockerd.
 */
import type { EngineOp, HostRequirement } from '../../protocol/base/engine.ts';
import { call, inTurn } from './calls.ts';
import { inventory } from './driver.ts';
import { about, type Driver, type EngineModel, imageOf, isFailing, SERVER_ERROR } from './model.ts';
import { isReference, start } from './start.ts';
import { stop } from './stop.ts';

export { attach, detach } from './driver.ts';
export { cure, die, halt, pause, rename, sicken, startByHand, takeAway } from './hands.ts';
export { listens, running } from './life.ts';
export { createEngine, type EngineModel, type ImageModel } from './model.ts';
export { hang, type Outage, recover, restart, startEngine, stopEngine } from './outage.ts';

const FENCE_MS = 50;

export function perform(engine: EngineModel, op: EngineOp): void {
  const { driver } = engine;
  const name = op.op === 'start' ? op.container.name : op.op === 'stop' ? op.name : '';
  if (op.op === 'stop' && engine.containers.get(name)?.seen.state === 'running') engine.stopped.add(name);
  if (engine.foreign.has(name)) engine.touched.push(`${op.op} ${name}`);
  if (!driver || engine.trouble.ignores?.(op)) return;
  switch (op.op) {
    case 'pull':
      return pull(engine, driver, op.image);
    case 'look':
      return look(engine, driver, op.requirements);
    case 'start':
      return start(engine, driver, op.container);
    case 'stop':
      return stop(engine, driver, op);
    case 'fence':
      return fence(engine, driver, op.name, op.isFrozen);
    case 'inventory':
      return inventory(engine, driver);
  }
}

/**
 * The driver reports the health from before its own pause. Only the next agent sees that the container is
 * paused.
 */
function fence(engine: EngineModel, driver: Driver, name: string, isFrozen: boolean): void {
  inTurn(driver, `fence ${name}`, function attempt(done) {
    call(engine, driver, {
      ms: about(engine, FENCE_MS),
      deadlineMs: engine.timing.slowCallMs,
      act() {
        const container = engine.containers.get(name);
        if (container?.seen.state !== 'running') return;
        container.isFenced = isFrozen;
        delete container.seen.isPaused;
        if (container.seen.health === 'unhealthy' && !container.isSick) container.seen.health = 'healthy';
      },
      next: done,
      lost: () => engine.world.after(engine.timing.stopRetryMs, () => attempt(done)),
    });
  });
}

const look = (
  { lacks, emptyFolders, images }: EngineModel,
  driver: Driver,
  requirements: HostRequirement[],
): void =>
  driver.report({
    event: 'looked',
    requirements,
    missing: requirements.filter((requirement) =>
      requirement.startsWith('image:')
        ? !images.has(requirement.slice('image:'.length))
        : lacks.has(requirement),
    ),
    empty: requirements.filter((requirement) => emptyFolders.has(requirement)),
  });

function pull(engine: EngineModel, driver: Driver, image: string): void {
  const fail = (reason: string): void => driver.report({ event: 'pullFailed', image, reason });
  if (driver.outage !== null) return fail(`the container engine is down: ${driver.outage}`);
  if (!isReference(image)) return fail(`"${image}" is not a valid image reference`);
  const isHere = engine.images.has(image);
  const { pullMs, missing } = imageOf(engine, image);
  call(engine, driver, {
    ms: about(engine, isHere ? 1 : pullMs),
    factor: () => (isHere ? 1 : engine.trouble.pullFactor),
    deadlineMs: isHere ? engine.timing.callMs : engine.timing.pullIdleMs,
    act() {
      if (isFailing(engine)) return SERVER_ERROR;
      if (engine.images.has(image)) return null;
      if (engine.trouble.registryDown) return 'the registry does not answer';
      if (missing) return 'the registry does not have it';
      engine.images.add(image);
      return null;
    },
    next(reason) {
      if (reason !== null) {
        engine.failedPulls.add(image);
        return fail(reason);
      }
      engine.failedPulls.delete(image);
      driver.report({ event: 'pulled', image });
    },
    lost: fail,
  });
}
