import type {
  ClaimId,
  ContainerPlan,
  EngineOp,
  HostRequirement,
  ObservedContainer,
  PullPolicy,
} from '../../../protocol/base/engine.ts';
import { type Semaphore, semaphore } from '../../base/semaphore.ts';
import { errorText, oneLineOf } from '../../base/system/error-text.ts';
import { createBackoff, delay } from '../../base/waiting.ts';
import { StartBlocked } from './contract.ts';
import { createKeyedQueue, type KeyedQueue } from './keyed-queue.ts';
import type { EngineEventReporter } from './reporter.ts';
import { type EngineTraits, emptyFolderFinder, requirementChecker } from './requirements.ts';
import type { EngineTiming } from './timing.ts';

export type StopOp = Omit<Extract<EngineOp, { op: 'stop' }>, 'op'>;

/** The operations of an engine. Each function throws one line if it fails. */
export interface EngineDriver {
  /** why the engine cannot be used now, or null */
  outage(): string | null;
  /** makes an image present; an engine without images does nothing */
  pull(image: string, policy?: PullPolicy, platform?: string): Promise<void>;
  /**
   * creates and starts, or adopts a running container; between its steps it asks whether a stop has arrived
   */
  start(plan: ContainerPlan, unwanted: () => boolean): Promise<ObservedContainer>;
  /**
   * one attempt; returns when no container with that name and claim is left, or only the ended one that is to
   * stay
   */
  stop(op: StopOp): Promise<void>;
  /** one attempt to freeze a container or let it go on; nothing to do if it does not run (rule F8) */
  fence(name: string, isFrozen: boolean): Promise<void>;
  list(): Promise<ObservedContainer[]>;
  /** our container with that name, or null */
  look(name: string): Promise<ObservedContainer | null>;
  traits(): Promise<EngineTraits>;
}

export interface EngineOpRunner {
  perform(op: EngineOp): void;
  /**
   * Inspects a container after its queued operations are done, and reports what changed. `started` is the
   * container's id if its start is the only reason. The inspect is skipped if our own start operation has
   * already reported that.
   */
  observe(name: string, started?: string): void;
  /** Lists the requirements that this host does not meet, without an event. */
  lacks(requirements: readonly HostRequirement[]): Promise<HostRequirement[]>;
}

/**
 * More parallel starts only make each start slower. A start that hangs frees its place after
 * `releaseAfterMs`.
 */
const STARTS = { width: 4, releaseAfterMs: 15_000 };
/** Stops mostly wait for their containers' grace period, so they free their places early. */
const STOPS = { width: 16, releaseAfterMs: 1_000 };
const PULLS = { width: 3, releaseAfterMs: 60_000 };

/**
 * Delays after a start at which a container is inspected again, since a program fills its anonymous volumes
 * soon after it starts. Later the regular inventory shows their content.
 */
const FILLED_MS = [1_000, 4_000, 15_000];
/** Until its host has seen the first file of an anonymous volume, a task may start elsewhere without it. */
const FIRST_FILE_MS = 3_000;

interface OperationContext {
  driver: EngineDriver;
  events: EngineEventReporter;
  log: (line: string) => void;
  timing: EngineTiming;
  closing: AbortSignal;
  byName: KeyedQueue;
  /** a separate queue, so that pausing a container never waits for a start or stop */
  fences: KeyedQueue;
  starts: Semaphore;
  stops: Semaphore;
  pulls: Semaphore;
  pulling: Set<string>;
  missingOf: ReturnType<typeof requirementChecker>;
  emptyOf: ReturnType<typeof emptyFolderFinder>;
  /** a list has failed and is being repeated */
  isListingAgain: boolean;
  /**
   * containers that wait to be inspected, by name; the value is the id if the container's start is the only
   * reason
   */
  observing: Map<string, string | undefined>;
  /**
   * the last operation for each name, so that a stop cancels a pending start, and the same stop is not queued
   * twice
   */
  latest: Map<string, { stops: ClaimId | null; keeps: boolean }>;
}

/**
 * Turns operations into events. Operations on one container run in order; operations on different containers
 * run in parallel. A stop is retried until the container is gone. `closing` ends everything without further
 * events.
 */
export function createEngineOpRunner(
  driver: EngineDriver,
  events: EngineEventReporter,
  log: (line: string) => void,
  timing: EngineTiming,
  closing: AbortSignal,
): EngineOpRunner {
  const context: OperationContext = {
    driver,
    events,
    log,
    timing,
    closing,
    byName: createKeyedQueue(),
    fences: createKeyedQueue(),
    starts: semaphore(STARTS.width, STARTS.releaseAfterMs),
    stops: semaphore(STOPS.width, STOPS.releaseAfterMs),
    pulls: semaphore(PULLS.width, PULLS.releaseAfterMs),
    pulling: new Set(),
    missingOf: requirementChecker(undefined, (image) => hasImage(driver, image)),
    emptyOf: emptyFolderFinder(),
    isListingAgain: false,
    observing: new Map(),
    latest: new Map(),
  };
  const looks = setInterval(() => {
    if (driver.outage() === null) for (const name of events.withEmptyVolume()) void observe(context, name);
  }, FIRST_FILE_MS).unref();
  closing.addEventListener('abort', () => clearInterval(looks));
  return {
    perform: (op) => void performOne(context, op),
    observe: (name, started) => void observe(context, name, started),
    lacks: (requirements) => lacks(context, requirements),
  };
}

const hasImage = (driver: EngineDriver, image: string): Promise<boolean> =>
  driver.pull(image, 'never').then(
    () => true,
    () => false,
  );

function performOne(context: OperationContext, op: EngineOp): Promise<void> {
  switch (op.op) {
    case 'pull':
      return pull(context, op);
    case 'look':
      return look(context, op.requirements);
    case 'start':
      return start(context, op.container);
    case 'stop':
      return stop(context, op);
    case 'fence':
      return context.fences.run(op.name, () => fence(context, op.name, op.isFrozen));
    case 'inventory':
      return inventory(context);
  }
}

function expectUp({ driver }: OperationContext): void {
  const outage = driver.outage();
  if (outage !== null) throw new Error(`the container engine is down: ${outage}`);
}

async function pull(context: OperationContext, op: Extract<EngineOp, { op: 'pull' }>): Promise<void> {
  const { image, policy, platform } = op;
  const { driver, events, pulls, pulling } = context;
  // The event of the pull that is under way answers this request too.
  if (pulling.has(image)) return;
  try {
    expectUp(context);
    pulling.add(image);
    await pulls.run(() => driver.pull(image, policy, platform)).finally(() => pulling.delete(image));
    events.tell({ event: 'pulled', image });
  } catch (err) {
    events.tell({ event: 'pullFailed', image, reason: oneLineOf(err) });
  }
}

const lacks = async (
  context: OperationContext,
  requirements: readonly HostRequirement[],
): Promise<HostRequirement[]> =>
  context.missingOf(requirements, await context.driver.traits().catch(() => null));

/**
 * Checks host requirements, one request at a time: each check may hang for as long as a file server does not
 * answer.
 */
const look = (context: OperationContext, requirements: HostRequirement[]): Promise<void> =>
  context.byName.run(LOOKS, async () => {
    const missing = await lacks(context, requirements);
    const empty = await context.emptyOf(requirements.filter((one) => !missing.includes(one)));
    context.events.tell({ event: 'looked', requirements, missing, ...(empty.length > 0 && { empty }) });
  });
/** Queue key for the checks of host requirements. No container can have this name. */
const LOOKS = '/looks';

async function start(context: OperationContext, plan: ContainerPlan): Promise<void> {
  const { driver, events, latest, closing, timing } = context;
  const fail = (reason: string) => events.tell({ event: 'startFailed', claim: plan.claim, reason });
  const intent = { stops: null, keeps: false };
  latest.set(plan.name, intent);
  const unwanted = () => closing.aborted || (latest.get(plan.name)?.stops ?? null) !== null;
  const inTurn = await context.byName.runWithin(plan.name, timing.turnMs, async () => {
    try {
      expectUp(context);
      const container = await context.starts.run(() => driver.start(plan, unwanted));
      events.started(container);
      if (container.unnamed?.some(({ isKept }) => isKept))
        for (const ms of FILLED_MS)
          setTimeout(() => closing.aborted || observe(context, plan.name), ms).unref();
    } catch (err) {
      if (err instanceof StartBlocked)
        events.tell({ event: 'startFailed', claim: plan.claim, reason: err.message, isBlocked: true });
      // The error is not shortened, since the values in it must be masked first (rule C95).
      else fail(errorText(err).replace(/\s+/g, ' ').trim());
    }
  });
  if (!inTurn) fail(`an earlier container ${plan.name} is still being removed`);
  if (latest.get(plan.name) === intent) latest.delete(plan.name);
}

async function stop(context: OperationContext, op: StopOp): Promise<void> {
  const { latest, events, closing } = context;
  const last = latest.get(op.name);
  const intent = { stops: op.claim, keeps: op.keep ?? false };
  if (last?.stops === op.claim && (intent.keeps || !last.keeps)) return;
  latest.set(op.name, intent);
  await context.byName.run(op.name, async () => {
    const left = await stopUntilGone(context, op);
    if (latest.get(op.name) === intent) latest.delete(op.name);
    if (closing.aborted) return;
    if (left?.claim === op.claim) events.changed(left);
    else events.gone(op.name, op.claim);
  });
}

async function fence(context: OperationContext, name: string, isFrozen: boolean): Promise<void> {
  const { driver, closing, timing, log } = context;
  for (let attempt = 1; !closing.aborted; attempt += 1) {
    try {
      return await driver.fence(name, isFrozen);
    } catch (err) {
      const what = isFrozen ? 'paused' : 'resumed';
      if (attempt % 20 === 1) log(`container ${name} could not be ${what}, retrying: ${oneLineOf(err)}`);
    }
    await delay(timing.stopRetryFirstMs, closing);
  }
}

/** Retries a stop until it succeeds. Returns the ended container if `op.keep` is set. */
async function stopUntilGone(context: OperationContext, op: StopOp): Promise<ObservedContainer | null> {
  const { driver, stops, closing, timing, log } = context;
  const pause = createBackoff(timing.stopRetryFirstMs, timing.stopRetryCeilingMs);
  for (let attempt = 1; !closing.aborted; attempt += 1) {
    try {
      expectUp(context);
      await (attempt === 1 ? stops.run(() => driver.stop(op)) : driver.stop(op));
      return op.keep ? await driver.look(op.name) : null;
    } catch (err) {
      if (attempt % 10 === 1) log(`container ${op.name} could not be removed, retrying: ${oneLineOf(err)}`);
    }
    await delay(driver.outage() === null ? pause.next() : timing.stopRetryFirstMs, closing);
  }
  return null;
}

/**
 * Inspects a container and reports its state. Changes that arrive while the container is busy share one
 * inspect.
 */
async function observe(context: OperationContext, name: string, started?: string): Promise<void> {
  const { driver, events, log, byName, observing } = context;
  const isQueued = observing.has(name);
  observing.set(name, isQueued && observing.get(name) !== started ? undefined : started);
  if (isQueued) return;
  await byName.run(name, async () => {
    const only = observing.get(name);
    observing.delete(name);
    if (only !== undefined && events.runs(name, only)) return;
    try {
      const container = await driver.look(name);
      if (container) events.changed(container);
      else events.vanished(name);
    } catch (err) {
      log(`cannot inspect container ${name}: ${oneLineOf(err)}`);
      void inventory(context);
    }
  });
}

/**
 * Lists the containers, and retries until the engine answers. If the engine goes down, the retries end: its
 * next `up` brings a new inventory.
 */
async function inventory(context: OperationContext): Promise<void> {
  const first = await list(context);
  if (first === null || context.isListingAgain) return;
  context.log(`cannot list the containers, retrying: ${first}`);
  context.isListingAgain = true;
  const { timing, closing } = context;
  const pause = createBackoff(timing.stopRetryFirstMs, timing.stopRetryCeilingMs);
  do await delay(pause.next(), closing);
  while (!closing.aborted && (await list(context)) !== null);
  context.isListingAgain = false;
}

/**
 * Null if the list was reported, or if the engine is down and will report it after its next start. Otherwise
 * the reason.
 */
async function list({ driver, events }: OperationContext): Promise<string | null> {
  if (driver.outage() !== null) return null;
  try {
    await events.inventory(driver.list);
    return null;
  } catch (err) {
    return oneLineOf(err);
  }
}
