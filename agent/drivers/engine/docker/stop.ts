import type { AnonymousVolume, ObservedContainer } from '../../../../protocol/base/engine.ts';
import type { StopOp } from '../operations.ts';
import type { EngineTiming } from '../timing.ts';
import { killCgroup } from './cgroup-freezer.ts';
import { type DockerApi, DockerFailed, nullIf404 } from './connection.ts';
import type { DockerObserver } from './observe.ts';

/**
 * Tries once to stop and remove a container, or only to stop it if it is to stay. Returns if no container
 * with this name and claim is left. Throws one line if the caller must try again. Containers that are not
 * ours are left alone.
 */
export async function stopDockerContainer(
  connection: DockerApi,
  observer: DockerObserver,
  { name, claim, graceMs, keep, kill, unneeded }: StopOp,
  timing: EngineTiming,
): Promise<void> {
  const holder = await observer.find(name);
  if (holder.kind !== 'ours' || holder.container.claim !== claim) return;
  const { container } = holder;
  // If the stop fails, go on: the removal kills the container.
  if (container.state === 'running') {
    const stopping = kill
      ? killFrozen(connection, container, timing)
      : signalStop(connection, container, graceMs, timing);
    await stopping.catch(() => undefined);
  }
  if (keep && (await hasEnded(observer, container))) return;
  // A program may write its first file when it stops.
  const ended = container.unnamed?.some(({ isSeeded }) => isSeeded) ? await observer.find(name) : holder;
  const isSame = ended.kind === 'ours' && ended.container.id === container.id;
  await removeContainer(connection, isSame ? ended.container : container, timing.removeMs, unneeded);
  const left = await observer.find(name);
  if (left.kind === 'ours' && left.container.id === container.id) {
    throw new DockerFailed(`container ${name} still exists after it was removed`);
  }
}

/** Calls use a container's id, because its name could refer to another container a moment later. */
interface Target {
  id: string;
  name: string;
}

/** False if the container still runs or never started. Then there is no output to keep. */
async function hasEnded(observer: DockerObserver, { id, name }: Target): Promise<boolean> {
  const now = await observer.find(name);
  return now.kind === 'ours' && now.container.id === id && now.container.state === 'exited';
}

async function signalStop(
  connection: DockerApi,
  { id, name }: Target,
  graceMs: number,
  timing: EngineTiming,
): Promise<void> {
  const seconds = Math.ceil(Math.max(0, graceMs) / 1000);
  const deadlineMs = seconds * 1000 + timing.removeMs;
  await connection.call(`stop container ${name}`, deadlineMs, (docker) =>
    docker.getContainer(id).stop({ t: seconds }),
  );
}

/**
 * Kills all processes of a frozen container. Docker alone kills only the first process and then thaws the
 * container, so the others could still acknowledge a write.
 */
async function killFrozen(connection: DockerApi, { id, name }: Target, timing: EngineTiming): Promise<void> {
  const { State } = await connection.call<{ State: { Pid: number } }>(
    `show container ${name}`,
    timing.callMs,
    (docker) => docker.getContainer(id).inspect(),
  );
  killCgroup(id, State.Pid);
  await connection.call(`kill container ${name}`, timing.removeMs, (docker) =>
    docker.getContainer(id).kill(),
  );
}

/**
 * Kills and removes a container with its anonymous volumes, except those that are kept (rule D18). It may be
 * gone already. Docker deletes an anonymous volume with the last container that has it, so a container that
 * has one by `volumes_from` is removed without its volumes. Only the mesh knows whether a task needs a volume
 * that seems to have just the image's files, so such a volume goes only if it is among `unneeded`.
 */
export async function removeContainer(
  connection: DockerApi,
  { id, name, unnamed = [], borrowsData }: Target & Pick<ObservedContainer, 'unnamed' | 'borrowsData'>,
  ms: number,
  unneeded: readonly string[] = [],
): Promise<void> {
  const stays = ({ volume, isKept, isSeeded }: AnonymousVolume): boolean =>
    isKept || (isSeeded === true && !unneeded.includes(volume));
  await connection
    .call(`remove container ${name}`, ms, (docker) =>
      docker.getContainer(id).remove({ force: '1', v: borrowsData || unnamed.some(stays) ? '0' : '1' }),
    )
    .catch(nullIf404);
  // Docker leaves a volume that was mounted by its name. It refuses the removal if the next container uses
  // the volume.
  for (const { volume } of unnamed.filter((one) => !stays(one)))
    await connection
      .call(`remove volume ${volume}`, ms, (docker) => docker.getVolume(volume).remove())
      .catch(() => undefined);
}
