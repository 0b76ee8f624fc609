import type {
  ContainerPlan,
  EngineConfinement,
  ObservedContainer,
} from '../../../../protocol/base/engine.ts';
import { HOST_NAME_LABEL } from '../../../../protocol/base/formats/labels.ts';
import { delay } from '../../../base/waiting.ts';
import type { BindMountLedger } from '../bind-mount-ledger.ts';
import type { AttachedClient, AttachGate } from '../callers.ts';
import {
  badContainerNameError,
  type ContainerOwner,
  containerLabels,
  foreignContainerError,
  isContainerName,
  type Labels,
  NO_MESH_ERROR,
  otherClaimError,
} from '../owner.ts';
import type { EngineTiming } from '../timing.ts';
import { withAnonymousVolumes } from './anonymous.ts';
import { startAttached, withAttachOptions } from './attach.ts';
import { explainLostChains } from './chains-gone.ts';
import { dockerodeOptions } from './client.ts';
import { bindSources, createAsRemappedRoot, explainSnapError, withSelinuxLabels } from './confinement.ts';
import { type DockerApi, DockerFailed, type DockerTarget, isStatus } from './connection.ts';
import { containerCreateBody } from './create.ts';
import { assertMatchesPlan } from './fitting.ts';
import { bindMountsLabel, identifyBindSources } from './folders.ts';
import type { DockerFreezer } from './freezes.ts';
import { type RedirectHostname, redirectNewerHostnames } from './host-names.ts';
import { isImageReference } from './image.ts';
import type { DefaultLogLimit } from './log-limit.ts';
import type { ContainerNameHolder, DockerObserver } from './observe.ts';
import { explainPortTaken } from './port-taken.ts';
import { removeContainer } from './stop.ts';
import { assertOptionsSupported } from './too-old.ts';
import { ensureVolumes, explainMissingBindSource } from './volumes.ts';

export interface ContainerStartContext {
  connection: DockerApi;
  target: DockerTarget;
  callers: AttachGate;
  observer: DockerObserver;
  owner: ContainerOwner;
  timing: EngineTiming;
  freezes: DockerFreezer;
  book: BindMountLedger;
  leaveToMesh: RedirectHostname;
  logLimit: DefaultLogLimit;
  confinement(): EngineConfinement;
}

/** How often, and at which interval, to look for a container that the engine may still be creating. */
const LOOKS = 5;
const LOOK_PAUSE_MS = 1_000;

/**
 * Creates and starts a container, or adopts a running container with the same name and claim. On failure it
 * throws one line and leaves nothing behind. Between the steps it asks `unwanted` whether to stop.
 */
export async function startDockerContainer(
  starter: ContainerStartContext,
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

/**
 * Checks and provides what the container mounts. Returns the plan with its anonymous volumes, and the sources
 * of its bind mounts.
 */
async function prepare(starter: ContainerStartContext, plan: ContainerPlan, labels: Labels) {
  starter.freezes.refuse(plan.volumes ?? []);
  await assertOptionsSupported(starter.connection, plan, starter.timing.callMs);
  const { folders = [] } = plan;
  await starter.book.expectMeant(folders, plan.labels[HOST_NAME_LABEL] ?? starter.owner.host);
  const mountpoints = await createAsRemappedRoot(plan, starter.confinement(), () =>
    ensureVolumes(starter.connection, plan.volumes ?? [], labels, starter.timing.createMs),
  );
  starter.book.note(folders);
  const mounted = identifyBindSources(starter.book, folders, mountpoints);
  const whole = await withAnonymousVolumes({ ...starter, callMs: starter.timing.callMs }, plan);
  return { whole, mounted };
}

/**
 * Starts a stopped container again. Docker resolves volumes and paths at each start, so the container gets
 * data that was restored or replaced meanwhile.
 */
async function startKept(
  starter: ContainerStartContext,
  plan: ContainerPlan,
  labels: Labels,
  unwanted: () => boolean,
): Promise<ObservedContainer> {
  const { connection, observer, timing } = starter;
  const { id, claim } = await observer.ours(plan.name);
  if (claim !== plan.claim) throw new DockerFailed(`it belongs to another task (${claim})`);
  const { whole, mounted } = await prepare(starter, plan, labels);
  await assertMatchesPlan(connection, id, whole, timing.callMs);
  refuse(unwanted);
  starter.book.noteRestart(id, mounted);
  observer.forget(id);
  await starter.leaveToMesh(plan);
  await startCreated(starter, plan, id);
  await redirectNewerHostnames(connection, plan, id);
  return expectOurs(observer, plan.name, id);
}

async function startNew(
  starter: ContainerStartContext,
  plan: ContainerPlan,
  { labels, caller, unwanted }: { labels: Labels; caller: AttachedClient | null; unwanted: () => boolean },
): Promise<ObservedContainer> {
  const { whole, mounted } = await prepare(starter, plan, labels);
  const options = containerCreateBody(withSelinuxLabels(whole, starter.confinement()), {
    ...whole.labels,
    ...labels,
    ...bindMountsLabel(mounted),
  });
  const asked = caller ? withAttachOptions(options, caller) : options;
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
    throw await explainPortTaken(starter.connection, await explainLostChains(starter.connection, err), plan);
  }
}

function refuse(unwanted: () => boolean): void {
  if (unwanted()) throw new DockerFailed('the task was stopped before it had started');
}

function checkedLabels(owner: ContainerOwner, plan: ContainerPlan): Labels {
  const mesh = owner.mesh();
  if (mesh === null) throw new DockerFailed(NO_MESH_ERROR);
  if (!isContainerName(plan.name)) throw new DockerFailed(badContainerNameError(plan.name));
  if (!isImageReference(plan.image)) throw new DockerFailed(`"${plan.image}" is not a valid image reference`);
  return containerLabels(owner, mesh, plan);
}

/** Frees the name by removing an ended container. Returns a running container that can be adopted. */
async function clearName(
  starter: ContainerStartContext,
  plan: ContainerPlan,
): Promise<ObservedContainer | null> {
  const holder = await starter.observer.find(plan.name);
  if (holder.kind === 'absent') return null;
  if (holder.kind === 'foreign') throw new DockerFailed(foreignContainerError(plan.name));
  const { container } = holder;
  if (container.state === 'running') {
    if (container.claim !== plan.claim) throw new DockerFailed(otherClaimError(plan.name, container.claim));
    return container;
  }
  await removeContainer(starter.connection, container, starter.timing.removeMs);
  return null;
}

/** Returns the id of the new container. Its name alone could mean another container a moment later. */
async function create(starter: ContainerStartContext, plan: ContainerPlan, body: object): Promise<string> {
  const { connection, timing } = starter;
  try {
    const { id } = await connection.call<{ id: string }>(
      `create container ${plan.name}`,
      timing.createMs,
      (docker) =>
        docker.createContainer(dockerodeOptions(body, { name: plan.name, platform: plan.options.platform })),
    );
    return id;
  } catch (err) {
    if (!isStatus(err, 409) && !isUnanswered(err))
      throw explainMissingBindSource(
        await explainSnapError(connection, err, bindSources(plan), timing.callMs),
      );
    const holder = await appears(starter.observer, plan.name);
    if (holder?.kind === 'foreign') throw new DockerFailed(foreignContainerError(plan.name), 409);
    if (holder?.container.claim === plan.claim) return holder.container.id;
    throw err;
  }
}

async function startCreated(starter: ContainerStartContext, plan: ContainerPlan, id: string): Promise<void> {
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
const isUnanswered = (err: unknown): boolean => err instanceof DockerFailed && err.status === 0;

/**
 * Looks several times for a container with this name; null if there is none. While the engine creates a
 * container, perhaps for an earlier agent, the name is taken but the engine shows no container.
 */
async function appears(
  observer: DockerObserver,
  name: string,
): Promise<Exclude<ContainerNameHolder, { kind: 'absent' }> | null> {
  for (let look = 0; look < LOOKS; look += 1) {
    if (look > 0) await delay(LOOK_PAUSE_MS);
    const found = await observer.find(name).catch(() => null);
    if (found && found.kind !== 'absent') return found;
  }
  return null;
}

async function expectOurs(observer: DockerObserver, name: string, id: string): Promise<ObservedContainer> {
  const found = await observer.find(name);
  if (found.kind === 'ours' && found.container.id === id) return found.container;
  throw new DockerFailed(`container ${name} was removed by someone else while it was starting`);
}
