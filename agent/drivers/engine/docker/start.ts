import type { Confinement, ContainerPlan, ObservedContainer } from '../../../../protocol/base/engine.ts';
import { NODE_LABEL } from '../../../../protocol/base/formats/labels.ts';
import { delay } from '../../../base/waiting.ts';
import type { Caller, Callers } from '../callers.ts';
import type { FolderBook } from '../folder-book.ts';
import {
  BAD_NAME,
  FOREIGN_NAME,
  isContainerName,
  type Labels,
  NO_MESH,
  OTHER_CLAIM,
  type Owner,
  ownLabels,
} from '../owner.ts';
import type { Timing } from '../timing.ts';
import { withAnonymous } from './anonymous.ts';
import { forCaller, startAttached } from './attach.ts';
import { chainsGone } from './chains-gone.ts';
import { withBody } from './client.ts';
import { bindSources, explainSnap, forRoot, withLabels } from './confinement.ts';
import { CallFailed, type Connection, type DockerTarget, isStatus } from './connection.ts';
import { createOptions } from './create.ts';
import { expectFitting } from './fitting.ts';
import { foldersLabel, mountedNow } from './folders.ts';
import type { Freezes } from './freezes.ts';
import { type LeaveToMesh, leaveLaterNames } from './host-names.ts';
import { isImageReference } from './image.ts';
import type { LogLimiter } from './log-limit.ts';
import type { Holder, Observer } from './observe.ts';
import { portTaken } from './port-taken.ts';
import { removeContainer } from './stop.ts';
import { refuseNewer } from './too-old.ts';
import { ensureVolumes, explainMissing } from './volumes.ts';

export interface Starter {
  connection: Connection;
  target: DockerTarget;
  callers: Callers;
  observer: Observer;
  owner: Owner;
  timing: Timing;
  freezes: Freezes;
  book: FolderBook;
  leaveToMesh: LeaveToMesh;
  logLimit: LogLimiter;
  confinement(): Confinement;
}

/** How often, and at which interval, to look for a container that the engine may still be creating. */
const LOOKS = 5;
const LOOK_PAUSE_MS = 1_000;

/**
 * Creates and starts a container, or adopts a running container with the same name and claim. On failure it throws
 * one line and leaves nothing behind. Between the steps it asks `unwanted` whether to stop.
 */
export async function startContainer(
  starter: Starter,
  plan: ContainerPlan,
  unwanted: () => boolean,
): Promise<ObservedContainer> {
  const labels = checkedLabels(starter.owner, plan);
  refuse(unwanted);
  if (plan.isKept) return startKept(starter, plan, labels, unwanted);
  const running = await clearName(starter, plan);
  if (running) return running;
  return starter.callers.meet(plan, unwanted, (caller) =>
    startNew(starter, plan, { labels, caller, unwanted }),
  );
}

/** Checks and provides what the container mounts. Returns the plan with its anonymous volumes, and the sources of its bind mounts. */
async function prepare(starter: Starter, plan: ContainerPlan, labels: Labels) {
  starter.freezes.refuse(plan.volumes ?? []);
  await refuseNewer(starter.connection, plan, starter.timing.callMs);
  const { folders = [] } = plan;
  await starter.book.expectMeant(folders, plan.labels[NODE_LABEL] ?? starter.owner.host);
  const mountpoints = await forRoot(plan, starter.confinement(), () =>
    ensureVolumes(starter.connection, plan.volumes ?? [], labels, starter.timing.createMs),
  );
  starter.book.note(folders);
  const mounted = mountedNow(starter.book, folders, mountpoints);
  const whole = await withAnonymous({ ...starter, callMs: starter.timing.callMs }, plan);
  return { whole, mounted };
}

/** Starts a stopped container again. Docker resolves volumes and paths at each start, so the container gets data that was restored or replaced meanwhile. */
async function startKept(
  starter: Starter,
  plan: ContainerPlan,
  labels: Labels,
  unwanted: () => boolean,
): Promise<ObservedContainer> {
  const { connection, observer, timing } = starter;
  const { id, claim } = await observer.ours(plan.name);
  if (claim !== plan.claim) throw new CallFailed(`it belongs to another task (${claim})`);
  const { whole, mounted } = await prepare(starter, plan, labels);
  await expectFitting(connection, id, whole, timing.callMs);
  refuse(unwanted);
  starter.book.noteRestart(id, mounted);
  observer.forget(id);
  await starter.leaveToMesh(plan);
  await startCreated(starter, plan, id);
  await leaveLaterNames(connection, plan, id);
  return expectOurs(observer, plan.name, id);
}

async function startNew(
  starter: Starter,
  plan: ContainerPlan,
  { labels, caller, unwanted }: { labels: Labels; caller: Caller | null; unwanted: () => boolean },
): Promise<ObservedContainer> {
  const { whole, mounted } = await prepare(starter, plan, labels);
  const options = createOptions(withLabels(whole, starter.confinement()), {
    ...whole.labels,
    ...labels,
    ...foldersLabel(mounted),
  });
  const asked = caller ? forCaller(options, caller) : options;
  const id = await create(starter, whole, await starter.logLimit.limit(asked));
  try {
    refuse(unwanted);
    await starter.leaveToMesh(plan);
    const start = () => startCreated(starter, plan, id);
    if (caller) caller.resolve(await startAttached(starter, { id, plan, caller }, start));
    else await start();
    return await expectOurs(starter.observer, plan.name, id);
  } catch (err) {
    // If the removal fails, the next inventory still lists the container.
    await removeContainer(starter.connection, { name: plan.name, id }, starter.timing.removeMs).catch(
      () => undefined,
    );
    throw await portTaken(starter.connection, await chainsGone(starter.connection, err), plan);
  }
}

function refuse(unwanted: () => boolean): void {
  if (unwanted()) throw new CallFailed('the task was stopped before it had started');
}

function checkedLabels(owner: Owner, plan: ContainerPlan): Labels {
  const mesh = owner.mesh();
  if (mesh === null) throw new CallFailed(NO_MESH);
  if (!isContainerName(plan.name)) throw new CallFailed(BAD_NAME(plan.name));
  if (!isImageReference(plan.image)) throw new CallFailed(`"${plan.image}" is not a valid image reference`);
  return ownLabels(owner, mesh, plan);
}

/** Frees the name by removing an ended container. Returns a running container that can be adopted. */
async function clearName(starter: Starter, plan: ContainerPlan): Promise<ObservedContainer | null> {
  const holder = await starter.observer.find(plan.name);
  if (holder.kind === 'absent') return null;
  if (holder.kind === 'foreign') throw new CallFailed(FOREIGN_NAME(plan.name));
  const { container } = holder;
  if (container.state === 'running') {
    if (container.claim !== plan.claim) throw new CallFailed(OTHER_CLAIM(plan.name, container.claim));
    return container;
  }
  await removeContainer(starter.connection, container, starter.timing.removeMs);
  return null;
}

/** Returns the id of the new container. Its name alone could mean another container a moment later. */
async function create(starter: Starter, plan: ContainerPlan, body: object): Promise<string> {
  const { connection, timing } = starter;
  try {
    const { id } = await connection.call<{ id: string }>(
      `create container ${plan.name}`,
      timing.createMs,
      (docker) =>
        docker.createContainer(withBody(body, { name: plan.name, platform: plan.options.platform })),
    );
    return id;
  } catch (err) {
    if (!isStatus(err, 409) && !isUnanswered(err))
      throw explainMissing(await explainSnap(connection, err, bindSources(plan), timing.callMs));
    const holder = await appears(starter.observer, plan.name);
    if (holder?.kind === 'foreign') throw new CallFailed(FOREIGN_NAME(plan.name), 409);
    if (holder?.container.claim === plan.claim) return holder.container.id;
    throw err;
  }
}

async function startCreated(starter: Starter, plan: ContainerPlan, id: string): Promise<void> {
  const { connection, observer, timing } = starter;
  try {
    await connection.call(`start container ${plan.name}`, timing.startMs, (docker) =>
      docker.getContainer(id).start(),
    );
  } catch (err) {
    // Status 304: the container already runs.
    if (isStatus(err, 304)) return;
    const found = isUnanswered(err) ? await observer.find(plan.name).catch(() => null) : null;
    if (found?.kind !== 'ours' || found.container.state !== 'running') throw err;
  }
}

/** Without an HTTP status the answer was lost, and the engine may or may not have done the call. */
const isUnanswered = (err: unknown): boolean => err instanceof CallFailed && err.status === 0;

/**
 * Looks several times for a container with this name; null if there is none. While the engine creates a container, perhaps for an
 * earlier agent, the name is taken but the engine shows no container.
 */
async function appears(
  observer: Observer,
  name: string,
): Promise<Exclude<Holder, { kind: 'absent' }> | null> {
  for (let look = 0; look < LOOKS; look += 1) {
    if (look > 0) await delay(LOOK_PAUSE_MS);
    const found = await observer.find(name).catch(() => null);
    if (found && found.kind !== 'absent') return found;
  }
  return null;
}

async function expectOurs(observer: Observer, name: string, id: string): Promise<ObservedContainer> {
  const found = await observer.find(name);
  if (found.kind === 'ours' && found.container.id === id) return found.container;
  throw new CallFailed(`container ${name} was removed by someone else while it was starting`);
}
