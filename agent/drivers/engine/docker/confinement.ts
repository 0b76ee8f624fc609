/** Adapts mounts to engines that confine their containers or themselves: SELinux, `userns-remap` and snap. */
import { chownSync } from 'node:fs';
import type { ContainerPlan, EngineConfinement } from '../../../../protocol/base/engine.ts';
import { isBindPath } from '../../../../protocol/base/formats/folder.ts';
import { mountsOfPlan, type SpecMount } from '../../../../protocol/model/services/options/mounts.ts';
import { isPathMissing } from '../folders.ts';
import { type DockerApi, DockerFailed, getField, stringField } from './connection.ts';

type Bind = Extract<SpecMount, { Type: 'bind' }>;

/**
 * Reads Docker's `/info`. With `userns-remap` the engine's folder is named by the ids of its root, as
 * `100000.100000`.
 */
export function parseConfinement(info: unknown): EngineConfinement {
  const options = [getField(info, 'SecurityOptions')].flat().map((one) => String(one).split(',', 1)[0]);
  const root = stringField(info, 'DockerRootDir') ?? '';
  const ids = options.includes('name=userns') ? /\/(\d+)\.(\d+)$/.exec(root) : null;
  // A snap reports its base system, whatever the host runs.
  const isSnap =
    root.startsWith('/var/snap/') || stringField(info, 'OperatingSystem')?.startsWith('Ubuntu Core');
  return {
    ...(options.includes('name=selinux') && { hasSelinux: true }),
    ...(ids && { remap: { uid: Number(ids[1]), gid: Number(ids[2]) } }),
    ...(isSnap && { isSnap: true }),
  };
}

/** Returns the uid and gid that the container's root has on the host, if they are remapped. */
export const remappedRootIds = (
  { options }: ContainerPlan,
  { remap }: EngineConfinement,
): EngineConfinement['remap'] => (options.HostConfig?.['UsernsMode'] === 'host' ? undefined : remap);

/** Runs `create`, and gives the folders that it makes to the container's root, as Docker does. */
export async function createAsRemappedRoot<T>(
  plan: ContainerPlan,
  confinement: EngineConfinement,
  create: () => Promise<T>,
): Promise<T> {
  const root = remappedRootIds(plan, confinement);
  const fresh = (plan.volumes ?? []).filter(
    ({ name, mayCreate }) => root && mayCreate && isBindPath(name) && isPathMissing(name),
  );
  try {
    return await create();
  } finally {
    for (const { name } of fresh) if (root && !isPathMissing(name)) chownSync(name, root.uid, root.gid);
  }
}

export const bindSources = (plan: ContainerPlan): string[] =>
  mountsOfPlan(plan).flatMap((mount) => (mount.Type === 'bind' ? mount.Source : []));

function bindText({ Source, Target, ReadOnly, BindOptions }: Bind, label: string): string {
  const wrong = [Source, Target].find((path) => path.includes(':'));
  if (wrong)
    throw new DockerFailed(`Docker cannot set an SELinux label on a path with a colon: rename ${wrong}`);
  const words = [ReadOnly ? 'ro' : 'rw', label, BindOptions?.Propagation ?? []].flat();
  return `${Source}:${Target}:${words.join(',')}`;
}

/**
 * Moves configs, secrets and the bind mounts with `z` or `Z` to `Binds`, since Docker sets SELinux labels
 * only there. A missing source stays in `Mounts`: there Docker refuses it, while `Binds` would create an
 * empty folder.
 */
export function withSelinuxLabels(plan: ContainerPlan, { hasSelinux }: EngineConfinement): ContainerPlan {
  if (!hasSelinux) return plan;
  const files = new Set(plan.files?.map(({ target }) => target));
  const [Mounts, Binds]: [SpecMount[], string[]] = [[], []];
  for (const mount of mountsOfPlan(plan)) {
    const label = mount.Type === 'bind' && (files.has(mount.Target) ? 'Z' : plan.relabels?.[mount.Source]);
    if (label && !isPathMissing(mount.Source)) Binds.push(bindText(mount, label));
    else Mounts.push(mount);
  }
  return { ...plan, options: { ...plan.options, HostConfig: { ...plan.options.HostConfig, Mounts, Binds } } };
}

export const snapMountError = (path: string): string =>
  `Docker from snap cannot mount ${path}, since a snap sees only parts of the host: install Docker from packages instead (apt-get install docker.io). \`snap remove docker\` deletes the snap's volumes, so save them first`;

/**
 * Explains the error of a start if it names one of these paths and the engine is a snap. Other errors are
 * returned unchanged.
 */
export async function explainSnapError(
  connection: DockerApi,
  error: unknown,
  paths: readonly string[],
  ms: number,
): Promise<unknown> {
  const message = error instanceof DockerFailed ? error.message : '';
  const isOfMount = /source path does not exist|creating mount source path/.test(message);
  const path = paths.filter((one) => message.includes(one)).sort((a, b) => b.length - a.length)[0];
  if (!isOfMount || path === undefined || isPathMissing(path)) return error;
  const info = await connection
    .call('return its system info', ms, (docker) => docker.info())
    .catch(() => null);
  return parseConfinement(info).isSnap ? new DockerFailed(snapMountError(path)) : error;
}
