/**
 * Over ssh, a relative bind mount means the folder that the stack already has, from any checkout (rule D6).
 */

import { basename, join, relative, resolve } from 'node:path';
import type { VolumeInfo } from '../../../protocol/base/contract/api.ts';
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import { cleanPath, isPathWithin } from '../../../protocol/base/formats/folder.ts';
import { imageRepository } from '../../../protocol/base/formats/image-name.ts';
import { parseUploadName } from '../../../protocol/base/formats/upload-name.ts';
import { badRequest } from '../../base/failure.ts';
import type { Loaded } from '../../compose/load.ts';
import type { RelativeMount } from '../../compose/resolve/host-folder.ts';
import type { Context } from '../../connection/context.ts';
import { orNone } from '../../follow/wait/look.ts';
import { mountsOf } from './copied-paths.ts';
import { reloaded } from './live-folders.ts';

/**
 * `stored`: the path that the stored service mounts at that target. `keepsImage` is absent for a new service.
 */
type Compared = RelativeMount & { stored?: string | undefined; keepsImage?: boolean };

/** A volume that is made of a folder has that folder as its `device`. */
function sourceAt(spec: ServiceSpec, target: string): string | undefined {
  const mount = mountsOf(spec).find(({ Target }) => cleanPath(Target) === cleanPath(target));
  return mount?.Type === 'bind' ? mount.Source : mount?.VolumeOptions?.DriverConfig?.Options?.['device'];
}

async function compare(context: Context, { relativeMounts }: Loaded): Promise<Compared[]> {
  const found = [...Map.groupBy(relativeMounts, (one) => one.service)].map(async ([service, mounts]) => {
    const asked = context.call('GET /services/:service', { params: { service } });
    const answer = await asked.catch((error) => (error.code === 'NOT_FOUND' ? null : Promise.reject(error)));
    const spec = answer?.data.spec;
    if (spec?.Name !== service) return mounts;
    const { Image } = spec.TaskTemplate.ContainerSpec;
    return mounts.map((one) => ({
      ...one,
      stored: sourceAt(spec, one.mount.target),
      // A deployer's build is stored under the name of its upload.
      keepsImage:
        imageRepository(Image) === imageRepository(one.image) ||
        (one.isBuilt && parseUploadName(Image) !== null),
    }));
  });
  return (await Promise.all(found)).flat();
}

/**
 * Stacks are named after their folders, so another project may have this name. It must not get the stack's
 * data.
 */
function isSameProject(mounts: Compared[], volumes: VolumeInfo[]): boolean {
  const writing = mounts.filter(({ mount }) => !mount.readOnly);
  if (writing.some(({ keepsImage }) => keepsImage === false)) return false;
  const kept = writing.filter(({ keepsImage }) => keepsImage).map(({ service }) => service);
  return volumes
    .filter(({ name }) => writing.some(({ path }) => isPathWithin(path, name) || isPathWithin(name, path)))
    .every(({ services }) => services.length === 0 || services.some((name) => kept.includes(name)));
}

const twoMeanings = (written: string, stored: string, own: string): Error =>
  badRequest(
    `${written} could mean the stack's data in ${stored}, or other data in ${own}: write one of these paths`,
  );

/**
 * Returns the stack's folder on the hosts. If that is undefined, this machine's paths are used, and the agent
 * refuses any that would leave data behind.
 */
async function findHostFolder(context: Context, { folder }: Loaded, mounts: Compared[]) {
  const pathIn = (other: string, { path }: Compared): string => resolve(other, relative(folder, path));
  const guess = ({ path, stored = '/' }: Compared): string => resolve(stored, relative(path, folder));
  const matches = mounts.filter((one) => pathIn(guess(one), one) === one.stored);
  const found = matches.map(guess).find((other) => matches.every((one) => pathIn(other, one) === one.stored));
  // A folder inside this one comes from an edit, such as of `./old/data` to `./data`.
  if (found === undefined || isPathWithin(found, folder)) return undefined;
  const { data: volumes } = await context.call('GET /volumes', {});
  const moved = mounts.map((one) => ({ ...one, path: pathIn(found, one) }));
  if (isSameProject(moved, volumes)) return found;
  // The agent would accept a folder that has data already, such as that of a staging stack.
  const taken = matches.find(
    ({ path, mount }) => !mount.readOnly && volumes.some(({ name }) => name === path),
  );
  if (taken) throw twoMeanings(taken.written, pathIn(found, taken), taken.path);
  return undefined;
}

/** After `shoal compose down`, or with a new target, no stored mount tells the stack's folder. */
async function checkNewFolders(
  context: Context,
  { stack, folder }: Loaded,
  mounts: Compared[],
): Promise<void> {
  const volumes = await orNone(context.call('GET /volumes', {}));
  for (const { written, path, service, mount } of mounts) {
    if (volumes.some(({ name }) => name === path)) continue;
    for (const { name, services } of volumes) {
      const isOfStack = isPathWithin(path, folder) && name.endsWith(join('/', stack, relative(folder, path)));
      if (isOfStack && !mount.readOnly && services.every((one) => one === service))
        throw badRequest(
          `${written} would start empty, but another checkout has data in ${name}: write that path to use the data, or write ${path} to start empty`,
        );
      if (services.length === 0 && name.endsWith(`/${basename(path)}`))
        context.tell(
          `warning: no service uses the data in ${name}: if ${written} is meant to have it, write that path`,
        );
    }
  }
}

/** Returns the path on the hosts that a relative path means in the project's folder. */
export async function findHostPath(context: Context, loaded: Loaded, written: string): Promise<string> {
  const own = resolve(context.io.cwd, written);
  const hostFolder = await findHostFolder(context, loaded, await compare(context, loaded));
  if (!hostFolder) return own;
  const stored = resolve(hostFolder, relative(loaded.folder, own));
  const { data: volumes } = await context.call('GET /volumes', {});
  if (volumes.some(({ name }) => name === own)) throw twoMeanings(written, stored, own);
  context.tell(`note: ${written} is ${stored} on the server`);
  return stored;
}

/** Also prints the paths that are new on the hosts, or differ from those of this machine. */
export async function withStoredFolder(context: Context, given: Loaded): Promise<Loaded> {
  if (context.remote === null) return given;
  const mounts = await compare(context, given);
  const hostFolder = await findHostFolder(context, given, mounts);
  const loaded = hostFolder ? reloaded(given, { hostFolder }) : given;
  const bound = loaded.services.flatMap(mountsOf).map(({ Source }) => Source);
  const told = mounts.filter(
    ({ path, stored }) => (hostFolder || !stored) && bound.includes(loaded.onHost(path)),
  );
  const texts = new Set(told.map(({ written, path }) => `${written} is ${loaded.onHost(path)}`));
  if (told.length === 0) return loaded;
  if (!hostFolder) await checkNewFolders(context, loaded, told);
  context.tell(`note: ${[...texts].join(', ')} on the server`);
  return loaded;
}
