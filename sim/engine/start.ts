/**
 * Starting a container in a simulated engine: the driver looks for the name, creates and starts. Each step
 * may fail.
 */

import type { ContainerPlan } from '../../protocol/base/engine.ts';
import { isPathWithin } from '../../protocol/base/formats/folder.ts';
import { JOINED_CONTAINERS_LABEL } from '../../protocol/base/formats/labels.ts';
import { randomBelow } from '../../protocol/base/random.ts';
import type { Millis } from '../../protocol/base/time.ts';
import { bindDeviceOf } from '../../protocol/model/services/options/mounts.ts';
import { whyBlockedByWriter } from '../../protocol/model/volumes/writers.ts';
import { call, inTurn } from './calls.ts';
import { observe, tellStarted } from './driver.ts';
import { create, launch, refusalOf } from './life.ts';
import {
  about,
  type Container,
  type Driver,
  type EngineModel,
  imageOf,
  isDrawn,
  isFailing,
  SERVER_ERROR,
} from './model.ts';
import type { LostAnswer } from './trouble.ts';
import { noteOverlaps, writersBeside } from './writers.ts';
import { write } from './writes.ts';

interface Attempt {
  engine: EngineModel;
  driver: Driver;
  plan: ContainerPlan;
  /** time for the whole start if nothing goes wrong */
  ms: Millis;
  loses: LostAnswer | null;
  done: () => void;
}

/** A start waits this long for an earlier operation on the same name. */
const TURN_MS = 30_000;
/** Shares of the time that the three calls take. */
const LOOK = 0.1;
const CREATE = 0.3;
const START = 0.6;

export function start(engine: EngineModel, driver: Driver, plan: ContainerPlan): void {
  const { name, claim } = plan;
  driver.stopping.delete(name);
  let isInTurn = false;
  let isGivenUp = false;
  inTurn(driver, name, (done) => {
    isInTurn = true;
    if (isGivenUp) return done();
    const ms = about(engine, imageOf(engine, plan.image).startMs);
    const end = (): void => {
      driver.underWay.delete(plan);
      done();
    };
    begin({ engine, driver, plan, ms, loses: null, done: end });
  });
  if (isInTurn) return;
  engine.world.after(TURN_MS, () => {
    if (isInTurn || engine.driver !== driver) return;
    isGivenUp = true;
    const reason = `an earlier container ${name} is still being removed`;
    driver.report({ event: 'startFailed', claim, reason });
  });
}

function fail({ engine, driver, plan, done }: Attempt, reason: string, isBlocked = false): void {
  engine.busy.delete(plan.name);
  driver.report({ event: 'startFailed', claim: plan.claim, reason, ...(isBlocked && { isBlocked }) });
  done();
}

function succeed({ engine, driver, plan, done }: Attempt, container: Container): void {
  engine.busy.delete(plan.name);
  tellStarted(driver, container);
  done();
}

const isUnwanted = ({ driver, plan }: Attempt): boolean => driver.stopping.has(plan.name);
const UNWANTED = 'the task was stopped before it had started';

const unfit = ({ name, image }: ContainerPlan): string | null => {
  if (!/^[a-zA-Z0-9][\w.-]+$/.test(name)) return `"${name}" is not a valid container name`;
  return isReference(image) ? null : `"${image}" is not a valid image reference`;
};
export const isReference = (image: string): boolean =>
  /^[a-zA-Z0-9][\w.:/@-]*$/.test(image) && !image.includes('..');

/** Checks which container has the name. That container is adopted, replaced or left alone. */
function begin(attempt: Attempt): void {
  const { engine, driver, plan, ms } = attempt;
  engine.busy.set(plan.name, 'starting');
  if (driver.outage !== null) return fail(attempt, `the container engine is down: ${driver.outage}`);
  const unfitness = unfit(plan);
  if (unfitness) return fail(attempt, unfitness);
  call(engine, driver, {
    ms: ms * LOOK,
    deadlineMs: engine.timing.callMs,
    act: () => holderOf(engine, plan.name),
    next(holder) {
      if (holder === 'failed') return fail(attempt, SERVER_ERROR);
      if (holder === 'foreign')
        return fail(attempt, `name ${plan.name} is taken by a container that is not shoal's`);
      if (isUnwanted(attempt)) return fail(attempt, UNWANTED);
      const blocked =
        plan.soleWriter && whyBlockedByWriter(plan.soleWriter, writersBeside(engine, driver, plan.name));
      if (blocked) return fail(attempt, blocked, true);
      const copied = plan.volumes?.find(({ name }) => engine.frozen.has(name));
      if (copied && holder?.seen.state !== 'running')
        return fail(attempt, `waiting until ${copied.name} is copied`, true);
      driver.underWay.add(plan);
      if (holder?.seen.state !== 'running')
        return plan.isKept ? startKept(attempt, holder) : createNew(attempt);
      if (holder.seen.claim === plan.claim) return succeed(attempt, holder);
      fail(attempt, `container ${plan.name} is still running for another task (${holder.seen.claim})`);
    },
    lost: (reason) => fail(attempt, reason),
  });
}

function holderOf(engine: EngineModel, name: string): Container | 'foreign' | 'failed' | undefined {
  if (isFailing(engine)) return 'failed';
  // An engine gives no name twice, so a kept container cannot lose its name.
  if (isDrawn(engine, engine.trouble.nameTaken) && !engine.containers.has(name)) engine.foreign.set(name, []);
  return engine.foreign.has(name) ? 'foreign' : engine.containers.get(name);
}

/** Returns why the container cannot be created, or null. */
function createVolumes(engine: EngineModel, { volumes = [], options }: ContainerPlan): string | null {
  const missing = volumes.find(({ name, mayCreate }) => !mayCreate && !engine.volumes.has(name));
  if (missing) return `volume ${missing.name} is missing`;
  const mounts = options.HostConfig?.['Mounts'];
  const isCreated = (path: string): boolean => volumes.some(({ name }) => isPathWithin(name, path));
  const lacking =
    Array.isArray(mounts) &&
    mounts.find(({ Source }) => engine.lacks.has(`path:${Source}`) && !isCreated(Source));
  if (lacking) return `this host has no ${lacking.Source}`;
  const device = volumes
    .map(({ made }) => bindDeviceOf(made))
    .find((path) => path && engine.lacks.has(`path:${path}`));
  if (device) return `this host has no ${device}`;
  for (const { name } of volumes) if (!engine.volumes.has(name)) engine.volumes.set(name, engine.world.now());
  return null;
}

function startKept(attempt: Attempt, kept: Container | undefined): void {
  const { engine, plan } = attempt;
  const fixed = ({ claim, attach, labels }: ContainerPlan): string =>
    [claim, attach?.address, labels[JOINED_CONTAINERS_LABEL]].join();
  if (!kept || fixed(kept.plan) !== fixed(plan))
    return fail(attempt, 'it is gone, or no longer fits its task');
  const missing = createVolumes(engine, plan);
  if (missing) return fail(attempt, missing);
  engine.stopped.delete(plan.name);
  kept.isSick = false;
  kept.failedFirst = false;
  startCreated(attempt, kept);
}

function createNew(attempt: Attempt): void {
  const { engine, driver, plan, ms } = attempt;
  call(engine, driver, {
    ms: ms * CREATE,
    deadlineMs: engine.timing.slowCallMs,
    act: () => {
      attempt.loses = lostAnswer(engine);
      if (!engine.images.has(plan.image)) return `No such image: ${plan.image}`;
      const missing = createVolumes(engine, plan);
      return missing ?? create(engine, plan);
    },
    next(made) {
      if (typeof made === 'string') return fail(attempt, made);
      if (attempt.loses !== 'create') return startCreated(attempt, made);
      engine.world.after(engine.timing.slowCallMs, () => findCreated(attempt, made));
    },
    lost: (reason) => fail(attempt, reason),
  });
}

function lostAnswer(engine: EngineModel): LostAnswer | null {
  const { timingOut, lostAnswers } = engine.trouble;
  if (!isDrawn(engine, timingOut)) return null;
  return lostAnswers[randomBelow(engine.world.random, lostAnswers.length)] ?? null;
}

/** The answer to `create` did not come in time, so look for the container by its name. */
function findCreated(attempt: Attempt, made: Container): void {
  const { engine, driver, plan } = attempt;
  if (engine.driver !== driver) return;
  if (engine.isUp && engine.containers.get(plan.name) === made) startCreated(attempt, made);
  else fail(attempt, `the engine did not create container ${plan.name} in time`);
}

function startCreated(attempt: Attempt, made: Container): void {
  const { engine, driver, ms } = attempt;
  if (isUnwanted(attempt)) return takeBack(attempt, made, UNWANTED);
  call(engine, driver, {
    ms: ms * START,
    deadlineMs: engine.timing.slowCallMs,
    act: () => startAtEngine(engine, made),
    next(refusal) {
      if (refusal) takeBack(attempt, made, refusal);
      else if (attempt.loses === 'start')
        engine.world.after(engine.timing.slowCallMs, () => findStarted(attempt, made));
      else if (attempt.loses === 'start and all after it') giveUpLater(attempt);
      else succeed(attempt, made);
    },
    lost: (reason) => fail(attempt, reason),
  });
}

function startAtEngine(engine: EngineModel, made: Container): string | null {
  if (engine.containers.get(made.seen.name) !== made) return 'No such container';
  const refusal = isFailing(engine) ? SERVER_ERROR : refusalOf(engine, made);
  if (refusal) return refusal;
  engine.started.push({ claim: made.plan.claim, name: made.plan.name, env: made.plan.env });
  noteOverlaps(engine, made.plan);
  launch(engine, made);
  write(engine, made.plan);
  observe(engine, made.plan.name);
  return null;
}

/** Removes the container that a failed start has created. */
function takeBack(attempt: Attempt, made: Container, reason: string): void {
  const { engine, plan } = attempt;
  if (!plan.isKept && engine.isUp && engine.containers.get(plan.name) === made)
    engine.containers.delete(plan.name);
  fail(attempt, reason);
}

function findStarted(attempt: Attempt, made: Container): void {
  const { engine, driver, plan } = attempt;
  if (engine.driver !== driver) return;
  const isThere = engine.isUp && engine.containers.get(plan.name) === made;
  if (isThere && made.seen.state === 'running') succeed(attempt, made);
  else takeBack(attempt, made, `the engine did not start container ${plan.name} in time`);
}

/**
 * The engine answers neither the inspect call after the start nor the removal. The container may be running.
 */
function giveUpLater(attempt: Attempt): void {
  const { engine, driver, plan } = attempt;
  const { callMs, slowCallMs } = engine.timing;
  engine.world.after(slowCallMs + callMs + slowCallMs, () => {
    if (engine.driver === driver) fail(attempt, `the engine did not start container ${plan.name} in time`);
  });
}
