/** Over ssh, a relative bind mount means the folder that the stack already has, from any checkout (rule D6). */
import { basename, relative, resolve } from 'node:path';
import type { VolumeInfo } from '../../../protocol/base/contract/api.ts';
import { cleanPath, isBelow } from '../../../protocol/base/formats/folder.ts';
import { repositoryOf } from '../../../protocol/base/formats/image-name.ts';
import { uploadOf } from '../../../protocol/base/formats/upload-name.ts';
import type { Loaded } from '../../compose/load.ts';
import type { RelativeMount } from '../../compose/resolve/host-folder.ts';
import type { Context } from '../../connection/context.ts';
import { orNone } from '../../follow/wait/look.ts';
import { mountsOf } from './copied-paths.ts';
import { reloaded } from './live-folders.ts';

/** `stored`: the path that the stored service mounts at that target. `keepsImage` is absent for a new service. */
type Compared = RelativeMount & { stored?: string | undefined; keepsImage?: boolean };

async function compare(context: Context, { relativeMounts }: Loaded): Promise<Compared[]> {
  const found = [...Map.groupBy(relativeMounts, (one) => one.service)].map(async ([service, mounts]) => {
    const asked = context.call('GET /services/:service', { params: { service } });
    const answer = await asked.catch((error) => (error.code === 'NOT_FOUND' ? null : Promise.reject(error)));
    const spec = answer?.data.spec;
    if (spec?.Name !== service) return mounts;
    const { Image } = spec.TaskTemplate.ContainerSpec;
    const binds = mountsOf(spec).filter(({ Type }) => Type === 'bind');
    return mounts.map((one) => ({
      ...one,
      stored: binds.find(({ Target }) => cleanPath(Target) === cleanPath(one.mount.target))?.Source,
      // A deployer's build is stored under the name of its upload.
      keepsImage:
        repositoryOf(Image) === repositoryOf(one.image) || (one.isBuilt && uploadOf(Image) !== null),
    }));
  });
  return (await Promise.all(found)).flat();
}

/** Stacks are named after their folders, so another project may have this name. It must not get the stack's data. */
function isSameProject(mounts: Compared[], volumes: VolumeInfo[]): boolean {
  const writing = mounts.filter(({ mount }) => !mount.readOnly);
  if (writing.some(({ keepsImage }) => keepsImage === false)) return false;
  const kept = writing.filter(({ keepsImage }) => keepsImage).map(({ service }) => service);
  return volumes
    .filter(({ name }) => writing.some(({ path }) => isBelow(path, name) || isBelow(name, path)))
    .every(({ services }) => services.length === 0 || services.some((name) => kept.includes(name)));
}

/** Undefined: the paths of this machine count, and the agent refuses those that would leave data behind. */
async function findHostFolder(context: Context, { folder }: Loaded, mounts: Compared[]) {
  const pathIn = (other: string, { path }: Compared): string => resolve(other, relative(folder, path));
  const guess = ({ path, stored = '/' }: Compared): string => resolve(stored, relative(path, folder));
  const matches = mounts.filter((one) => pathIn(guess(one), one) === one.stored);
  const found = matches.map(guess).find((other) => matches.every((one) => pathIn(other, one) === one.stored));
  // A folder inside this one comes from an edit, such as of `./old/data` to `./data`.
  if (found === undefined || isBelow(found, folder)) return undefined;
  const { data: volumes } = await context.call('GET /volumes', {});
  // `shoal volume use` has given a path of this machine a home, and no other stack uses it.
  const unused = volumes.filter(({ host, services }) => host !== null && services.length === 0);
  if (unused.some(({ name }) => matches.some(({ path }) => path === name))) return undefined;
  const moved = mounts.map((one) => ({ ...one, path: pathIn(found, one) }));
  return isSameProject(moved, volumes) ? found : undefined;
}

/** After `shoal compose down` no service tells the stack's folder, so another checkout would start empty. */
async function warnOfUnusedData(context: Context, mounts: Compared[]): Promise<void> {
  const volumes = await orNone(context.call('GET /volumes', {}));
  const added = mounts.filter(({ path }) => volumes.every(({ name }) => name !== path));
  for (const { name, services } of volumes) {
    const alike = services.length === 0 && added.find(({ path }) => name.endsWith(`/${basename(path)}`));
    if (alike)
      context.tell(
        `warning: no service uses the data in ${name}: if ${alike.written} is meant to have it, write that path`,
      );
  }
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
  if (told.length > 0) context.tell(`note: ${[...texts].join(', ')} on the server`);
  if (told.length > 0 && !hostFolder) await warnOfUnusedData(context, told);
  return loaded;
}
