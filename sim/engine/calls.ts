/** Calls of the driver to the simulated engine, with their timeouts. */
import type { Millis } from '../../protocol/base/time.ts';
import type { Driver, EngineModel, Request } from './model.ts';

interface Work {
  /** time that the engine needs for it */
  ms: Millis;
  /** how many times slower the engine is now */
  factor?: () => number;
}

interface Call<Answer> extends Work {
  deadlineMs: Millis;
  /** the engine's action, which happens even if the driver no longer waits */
  act: () => Answer;
  /** handles the answer, unless the driver has ended or the call has timed out */
  next: (answer: Answer) => void;
  lost: (reason: string) => void;
}

export function call<Answer>(engine: EngineModel, driver: Driver, wanted: Call<Answer>): void {
  let isAwaited = true;
  let isBroken = false;
  const lose = (reason: string): void => {
    if (!isAwaited) return;
    isAwaited = false;
    if (engine.driver === driver) wanted.lost(reason);
  };
  const request: Request = {
    breakOff(reason) {
      isBroken = true;
      lose(reason);
    },
  };
  const answer = (): void => {
    if (isBroken) return;
    engine.requests.delete(request);
    const what = wanted.act();
    if (!isAwaited) return;
    isAwaited = false;
    if (engine.driver === driver) wanted.next(what);
  };
  if (!engine.isUp) return engine.world.after(1, () => lose('connection refused'));
  engine.requests.add(request);
  pass(engine, wanted, () => {
    if (isBroken) return;
    if (engine.trouble.hangs) engine.world.after(wanted.deadlineMs, () => lose('the engine did not answer'));
    whenAwake(engine, answer);
  });
}

/** Slow work is done in steps of this length, so that it speeds up as soon as the engine does. */
const STEP_MS = 100;

/** Runs `run` after the time that the work takes. The speed of the engine is read again at each step. */
function pass(engine: EngineModel, { ms, factor = () => 1 }: Work, run: () => void): void {
  const slower = factor();
  const stepMs = slower > 1 ? Math.min(ms, STEP_MS) : ms;
  const next = (): void => (stepMs < ms ? pass(engine, { ms: ms - stepMs, factor }, run) : run());
  engine.world.after(stepMs * slower, next);
}

/** Runs `run` now, or as soon as the engine is up and answers again. */
export function whenAwake(engine: EngineModel, run: () => void): void {
  if (engine.isUp && !engine.trouble.hangs) run();
  else engine.trouble.waiting.push(() => whenAwake(engine, run));
}

/** Runs operations on one container one after another. */
export function inTurn(driver: Driver, name: string, run: (done: () => void) => void): void {
  const lane = driver.lanes.getOrInsertComputed(name, () => []);
  const done = (): void => {
    lane.shift();
    if (lane[0]) lane[0]();
    else driver.lanes.delete(name);
  };
  lane.push(() => run(done));
  if (lane.length === 1) run(done);
}
