/**
 * Finds a change that would give a service a new bind mount or volume in place of the one with its data
 * (rules D6, D20). This happens when `./data` is deployed from a checkout at another path, when the key of a
 * volume is renamed, or when a database loses its mount.
 */

import type { ServiceSpec } from '../../base/contract/spec.ts';
import { cleanPath, isBindPath } from '../../base/formats/folder.ts';
import { imageRepository } from '../../base/formats/image-name.ts';
import { ONE_OFF_LABEL } from '../../base/formats/labels.ts';
import type { State } from '../../base/state.ts';
import { shoalCommand } from '../../base/text/shell-word.ts';
import { hostName } from '../../membership/verdict/view.ts';
import { serviceNamed } from '../../model/services/find.ts';
import { specImage } from '../../model/services/image.ts';
import { checkedMountsOf } from '../../model/services/options/mounts.ts';
import { isGlobal, isOneOff, type Service } from '../../model/services/read.ts';
import { isDatabasePath } from '../../model/volumes/anonymous.ts';
import { volumeExists, volumeHome } from '../../model/volumes/home.ts';
import { latestHomeRow } from '../../model/volumes/home-row.ts';
import { servicesUsingVolume, sourcesByTarget, volumeSources } from '../../model/volumes/of-slot.ts';
import { formerFoldersOf } from '../../model/volumes/removed-folders.ts';
import { hostsWithData } from '../../model/volumes/search.ts';
import { versionsInUse } from '../../views/queries/fallback-data.ts';
import type { Change, ChangeGuard } from './change.ts';
import { faultsPerService, untouchedServices } from './change.ts';

export const emptyVolumeGuard: ChangeGuard = (state, change) =>
  faultsPerService(change, ({ held: own, spec }) => {
    // A one-off command would create the empty volume, and the next deploy would then accept it.
    const held = own ?? serviceNamed(state, spec.Labels?.[ONE_OFF_LABEL] ?? '');
    if (isGlobal(spec)) return null;
    if (!held)
      return [
        ...renamedFrom(state, change, spec).flatMap((former) => renameFaults(state, change, former, spec)),
        ...otherCheckoutFaults(state, change, spec),
      ];
    const swaps = swapFaults(state, change, held, spec);
    return own && change.origin === 'file' ? [...swaps, ...unmountFaults(state, change, own, spec)] : swaps;
  });

/** Finds the relative paths that would start empty, while the checkout of the removed service has data. */
function otherCheckoutFaults(state: State, { stack, facts, expiresMs }: Change, spec: ServiceSpec): string[] {
  if (expiresMs) return [];
  return formerFoldersOf(state, spec, stack, facts?.checkout).flatMap(({ written, path, old, home }) => {
    if (facts?.volumes?.vacated?.includes(old)) return [];
    const filled = facts?.volumes ? hostsWithData(facts.volumes, path) : [];
    const isCopied = filled.length === 1 && filled[0] === home;
    const isUsed = servicesUsingVolume(state, path).some((one) => one.stack === stack && !isOneOff(one));
    if (isCopied || isUsed || latestHomeRow(state.table, path)?.isByOperator) return [];
    return `its data is in ${old} on ${hostName(state, home)}, but ${written} is another folder in this checkout: write that path to use the data, or write ${path} to go on without it`;
  });
}

const isSameProgram = (a: ServiceSpec, b: ServiceSpec): boolean =>
  imageRepository(specImage(a)) === imageRepository(specImage(b));

/** Lists the services of the stack that have left its file. A new service may be one of them. */
export function servicesLeavingFile(state: State, change: Change): Service[] {
  const { origin, stack, services, removed = [], kept = [] } = change;
  if (origin !== 'file' || !stack) return [];
  // A file that has none of the stack's services may only add to it.
  const isSameFile = kept.length > 0 || services.some(({ held }) => held);
  return [...removed, ...(isSameFile ? untouchedServices(state, change) : [])].filter(
    (one) => one.stack === stack && !kept.includes(one) && !isGlobal(one.spec) && !isOneOff(one),
  );
}

/**
 * Finds the services of the same image that have left the file, with a volume that no other service of the
 * file takes over. It returns them in the versions that run.
 */
export function renamedFrom(state: State, change: Change, spec: ServiceSpec): Service[] {
  const mounted = change.services.flatMap((step) => volumeSources(step.spec));
  const targets = sourcesByTarget(spec);
  const leavesData = (one: Service): boolean =>
    [...sourcesByTarget(one.spec)].some(([target, old]) => targets.has(target) && !mounted.includes(old));
  return servicesLeavingFile(state, change)
    .flatMap((one) => versionsInUse(state, one))
    .filter((one) => isSameProgram(one.spec, spec) && leavesData(one));
}

/** The rename is a guess: the other service may belong to an inactive profile or to another file. */
function renameFaults(state: State, change: Change, former: Service, spec: ServiceSpec): (string | null)[] {
  return swapFaults(state, change, former, spec).map(
    (fault) => fault && `${fault}. If it is not ${former.name} under a new name, deploy both together once`,
  );
}

function swapFaults(state: State, change: Change, held: Service, spec: ServiceSpec): (string | null)[] {
  const before = sourcesByTarget(held.spec);
  return [...sourcesByTarget(spec)].map(([target, source]) => {
    const old = before.get(target);
    const isSwapped =
      old !== undefined && old !== source && volumeExists(state, old) && !volumeExists(state, source);
    return isSwapped ? swapFault(state, change, { ...spec, Name: held.name }, old, source, held.stack) : null;
  });
}

const writesAt = ({ TaskTemplate }: ServiceSpec, source: string, path: string): boolean =>
  checkedMountsOf(TaskTemplate).some(
    (one) => one.Type !== 'tmpfs' && !one.ReadOnly && one.Source === source && cleanPath(one.Target) === path,
  );

/** A database without its mount creates a new one in an anonymous volume, and looks healthy. */
function unmountFaults(state: State, change: Change, held: Service, spec: ServiceSpec): string[] {
  if (!isSameProgram(held.spec, spec)) return [];
  const { Env, Command, Args } = spec.TaskTemplate.ContainerSpec;
  const inFile = [...change.services, ...(change.kept ?? [])];
  const settings = JSON.stringify([Env, Command, Args]);
  const mounts = checkedMountsOf(spec.TaskTemplate).filter((one) => one.Type === 'tmpfs' || one.Source);
  return checkedMountsOf(held.spec.TaskTemplate).flatMap((mount) => {
    if (mount.Type === 'tmpfs' || mount.ReadOnly) return [];
    const path = cleanPath(mount.Target);
    const old = sourcesByTarget(held.spec).get(mount.Target);
    if (old === undefined || !isDatabasePath(path) || !volumeExists(state, old)) return [];
    // A helper, such as one for dumps, may give up a mount that the database keeps.
    if (inFile.some((one) => writesAt(one.spec, old, path))) return [];
    // The data folder may move with a new version of the image, or by a setting such as PGDATA.
    const isMoved = (target: string): boolean =>
      sourcesByTarget(spec).get(target) === old &&
      (isDatabasePath(cleanPath(target)) || settings.includes(cleanPath(target)));
    if (mounts.some(({ Target }) => cleanPath(Target) === path || isMoved(Target))) return [];
    return `its database would start empty, since ${old} is no longer mounted at ${path}: mount it there to keep the data, or run \`${shoalCommand('service', 'rm', held.name)}\` first to go on without that mount`;
  });
}

/** `old` has the data, and `source` is new. */
function swapFault(
  state: State,
  change: Change,
  spec: ServiceSpec,
  old: string,
  source: string,
  stack: string | null,
): string | null {
  const home = volumeHome(state, old);
  if (home === null) return null;
  const volumes = change.facts?.volumes ?? { found: {}, silent: [] };
  const host = hostName(state, home);
  const filled = hostsWithData(volumes, source);
  const where = `its data is in ${old} on ${host}`;
  if (isBindPath(old) && isBindPath(source)) {
    // The operator has moved or copied the folder on its host, and no other host has files at the new path.
    if (filled.length === 1 && filled[0] === home) return null;
    return `${where}. Use that path, or run \`${shoalCommand('stop', stack ?? spec.Name)}\` first so that no write is lost, then copy the folder, run \`${shoalCommand('volume', 'use', source, host)}\` and deploy again`;
  }
  // A Docker client swaps mounts explicitly, and a volume that exists was created by an operator. Both only
  // need consent.
  const holders = isBindPath(source) ? filled : volumes.found[source];
  const isMeant = change.origin === 'docker' || holders?.length !== 0;
  if (isMeant || volumeSources(spec).includes(old)) return null;
  return `${where}, and ${source} would start empty: ${keepVolumeAdvice(old)}, or run \`${shoalCommand('service', 'rm', spec.Name)}\` first to start empty`;
}

/** Tells how a compose file mounts existing data. */
export const keepVolumeAdvice = (volume: string): string =>
  isBindPath(volume)
    ? `mount ${volume} to keep the data`
    : `set \`name: ${volume}\` on the volume to keep the data`;
