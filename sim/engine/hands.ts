/** Changes to containers of a simulated engine that do not come from the agent. */
import { inTurn } from './calls.ts';
import { inventory, observe } from './driver.ts';
import { end, launch, refusalOf, running, setHealth, setPaused } from './life.ts';
import { type EngineModel, imageOf } from './model.ts';

/** Ends a container, as by a crash or by hand. */
export function die(engine: EngineModel, name: string, exitCode: number, oomKilled = false): void {
  const container = engine.containers.get(name);
  if (container?.seen.state === 'running') end(engine, container, exitCode, oomKilled);
}

/** Stops a container for a move of its volume (rule D14). */
export function halt(engine: EngineModel, name: string): void {
  if (!engine.driver) return;
  inTurn(engine.driver, name, (done) => {
    const container = engine.containers.get(name);
    if (container?.seen.state === 'running') {
      engine.stopped.add(name);
      end(engine, container, 0);
      container.seen.isHalted = true;
      container.seen.isHaltedForMove = true;
    }
    done();
  });
}

/** Makes the health check of a container fail from now on. */
export function sicken(engine: EngineModel, name: string): void {
  const container = engine.containers.get(name);
  if (!container) return;
  container.isSick = true;
  setHealth(engine, container, true);
}

/** Makes the health check succeed again. */
export function cure(engine: EngineModel, name: string): void {
  const container = engine.containers.get(name);
  if (!container) return;
  container.isSick = false;
  setHealth(engine, container, false);
}

/** Removes a container of shoal, as somebody may do by hand. */
export function takeAway(engine: EngineModel, name: string): void {
  const container = engine.containers.get(name);
  if (!container) return;
  engine.containers.delete(name);
  container.run += 1;
  observe(engine, name);
}

/** Starts an ended container, as somebody may do by hand, if the engine can start it. */
export function startByHand(engine: EngineModel, name: string): void {
  const container = engine.containers.get(name);
  if (!container || container.seen.state === 'running' || refusalOf(engine, container)) return;
  // Docker refuses an address that is in use, and the slot's next container may have taken it (rule L14).
  const address = container.plan.attach?.address;
  if (address !== undefined && running(engine).some((other) => other.address === address)) return;
  launch(engine, container);
  container.isStartedByHand = true;
  observe(engine, name);
}

/** Renames a container, as somebody may do by hand. The driver then lists all containers. */
export function rename(engine: EngineModel, name: string, to: string): void {
  const container = engine.containers.get(name);
  if (!container || engine.containers.has(to) || engine.foreign.has(to)) return;
  engine.containers.delete(name);
  container.seen.name = to;
  engine.containers.set(to, container);
  const { isUp, trouble } = engine;
  const tell = (): void => {
    if (engine.driver) inventory(engine, engine.driver);
  };
  if (trouble.hangs) trouble.waiting.push(tell);
  else if (isUp && !trouble.losesEvents) tell();
}

export function pause(engine: EngineModel, name: string, isPaused: boolean): void {
  const container = engine.containers.get(name);
  if (container) setPaused(engine, container, isPaused);
}

/** Sends a container its stop signal, as `docker stop` does. */
export function stopByHand(engine: EngineModel, name: string): void {
  const container = engine.containers.get(name);
  if (!engine.driver || container?.seen.state !== 'running') return;
  inTurn(engine.driver, name, (done) => {
    end(engine, container, imageOf(engine, container.plan.image).stopCode);
    container.seen.isInterrupted = true;
    done();
  });
}
