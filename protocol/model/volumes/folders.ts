/** Lists the files and folders of hosts that tasks mount (rules D25, D26). */
import type { ServiceSpec } from '../../base/contract/spec.ts';
import type { BindMountPlan } from '../../base/engine.ts';
import {
  isBindPath,
  isKernelOrSocketPath,
  isSystemDataPath,
  isSystemPath,
} from '../../base/formats/folder.ts';
import { slotService } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { isSystemPathOf } from '../services/data-folders.ts';
import { bindDeviceOf, checkedMountsOf, hostPathOf } from '../services/options/mounts.ts';
import { isGlobal } from '../services/parts.ts';
import { sharedFoldersOf, sharedMountPointOf } from '../services/shared-folders.ts';
import { volumeHome } from './home.ts';
import { multiHostVolumes, slotVolumes } from './of-slot.ts';

/**
 * Returns the sources of bind mounts, and the folders that volumes bind. Each host has its own system paths,
 * so those hold no data.
 */
export function bindMountPlansOf(spec: ServiceSpec): BindMountPlan[] {
  const shared = sharedFoldersOf(spec);
  const byPath = Map.groupBy(checkedMountsOf(spec.TaskTemplate), hostPathOf);
  return [...byPath].flatMap(([path, mounts]) => {
    if (path === undefined || isKernelOrSocketPath(path)) return [];
    const isWritten =
      !isSystemPathOf(spec, path) && mounts.some((mount) => mount.Type !== 'tmpfs' && !mount.ReadOnly);
    return { path, isWritten, ...(shared.includes(path) && { sharedAt: sharedMountPointOf(spec, path) }) };
  });
}

/**
 * Lists the writable system paths that may hold data of the service, whether or not it lists them as data.
 */
export function dataLikeSystemPaths(spec: ServiceSpec): string[] {
  const written = checkedMountsOf(spec.TaskTemplate).flatMap((mount) =>
    mount.Type === 'bind' && !mount.ReadOnly ? mount.Source : [],
  );
  return written.filter((path) => isSystemDataPath(path) && !sharedFoldersOf(spec).includes(path));
}

/**
 * Lists the writable system paths that may hold data and that the service does not list as data, so that
 * nothing protects them. A global service has none, since it is meant to use each host's own files.
 */
export const unlistedDataPaths = (spec: ServiceSpec): string[] =>
  isGlobal(spec) ? [] : dataLikeSystemPaths(spec).filter((path) => isSystemPathOf(spec, path));

/**
 * True if the service mounts a path of the host. A system path does not count even if it holds data, or
 * listing it as data would run a finished job again.
 */
export const hasNonSystemBind = (spec: ServiceSpec): boolean =>
  bindMountPlansOf(spec).some(({ path }) => !isSystemPath(path));

/**
 * Names the volumes of this host's tasks, each by its folder if it binds one. A task that a full disk keeps
 * from running counts too.
 */
export function localTaskVolumeNames(state: State): string[] {
  const working = new Set([...state.local.work.values()].map(({ slot }) => slot));
  const slots = new Set([...working, ...[...state.services.values()].flatMap((service) => service.slots)]);
  const volumes = [...slots].flatMap((slot) => {
    const service = state.services.get(slotService(slot));
    if (!service) return [];
    const own = slotVolumes(state, service, slot);
    return working.has(slot)
      ? [...own, ...multiHostVolumes(service, slot)]
      : own.filter(({ name }) => volumeHome(state, name) === state.self);
  });
  return [
    ...new Set(volumes.map(({ name, how }) => (isBindPath(name) ? name : (bindDeviceOf(how.made) ?? name)))),
  ].sort();
}
