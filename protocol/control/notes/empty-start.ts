/**
 * Keeps a deploy from starting a task on an empty volume unnoticed, while its data may exist under another
 * name or on another host (rule D20).
 */

import type { ServiceSpec } from '../../base/contract/spec.ts';
import { cleanPath, isBindPath } from '../../base/formats/folder.ts';
import { imageRepository } from '../../base/formats/image-name.ts';
import { STACK_LABEL } from '../../base/formats/spec.ts';
import type { State } from '../../base/state.ts';
import { shortList } from '../../base/text/few-of.ts';
import { shoalCommand } from '../../base/text/shell-word.ts';
import { isDrillStack } from '../../base/words/clones.ts';
import { hostName, sortedNames } from '../../membership/verdict/view.ts';
import { specImage } from '../../model/services/image.ts';
import { isGlobal, isOneOff, type Service, shortName } from '../../model/services/read.ts';
import { volumeExists, volumeHome } from '../../model/volumes/home.ts';
import { servicesUsingVolume, sourcesByTarget, volumeSources } from '../../model/volumes/of-slot.ts';
import { hostsWithData, type VolumeFindings } from '../../model/volumes/search.ts';
import { versionsInUse } from '../../views/queries/fallback-data.ts';
import { listVolumes } from '../../views/queries/volumes.ts';
import type { Change, ChangeStep } from '../guards/change.ts';
import { keepVolumeAdvice } from '../guards/other-folder.ts';
import { dataBeforeRemoval, isFresh } from '../guards/swapped-volume.ts';

/** Tells of each new volume whose data may exist under another name. */
export function emptyStartNotes(state: State, { held, spec }: ChangeStep, change: Change): string[] {
  const { services, kept = [], facts } = change;
  const removed = held ? [] : dataBeforeRemoval(state, spec, change);
  const inFile = [...services, ...kept].map((one) => one.spec);
  const stack = spec.Labels?.[STACK_LABEL] ?? null;
  const fresh = [...sourcesByTarget(spec)].filter(([, source]) => isFresh(source, facts?.volumes));
  return fresh.flatMap(([target, source]) => {
    const last = removed.filter((one) => one.target === cleanPath(target)).map(({ path }) => path);
    const former = formerNames(state, { spec, stack, target, source, last }, inFile, facts?.volumes);
    return former.length === 0
      ? []
      : `${spec.Name}: ${source} is new and starts empty, ${dataElsewhere(former)}`;
  });
}

interface NewMount {
  spec: ServiceSpec;
  stack: string | null;
  target: string;
  source: string;
  /** what the service wrote at this path before it was removed */
  last: string[];
}

interface Former {
  name: string;
  host: string;
  /** another stack that still exists, and whose volume this is */
  owner: string | undefined;
}

/** Never advises the volume of another stack: to a preview, that would offer the database of production. */
function dataElsewhere(former: readonly Former[]): string {
  const free = former.filter(({ owner }) => owner === undefined);
  if (free[0])
    return `while there is data in ${listed(free)}. Ignore this if that data is unrelated. If you renamed something, ${keepVolumeAdvice(free[0].name)}`;
  const owners = [...new Set(former.flatMap(({ owner }) => owner ?? []))];
  const stacks = owners.length === 1 ? 'stack' : 'stacks';
  return `while the data in ${listed(former)} stays with the ${stacks} ${shortList(owners, MAX_NAMED)}`;
}

/** Returns the other stack that uses a volume, or else the one that it is named after. */
function otherOwner(state: State, volume: string, own: string | null): string | undefined {
  const users = servicesUsingVolume(state, volume).flatMap(({ stack }) => stack ?? []);
  if (users.length > 0) return users.find((stack) => stack !== own);
  const stacks = [own, ...[...state.services.values()].map(({ stack }) => stack)];
  const prefixes = stacks.flatMap((stack) => (stack !== null && volume.startsWith(`${stack}_`) ? stack : []));
  const [longest] = prefixes.sort((a, b) => b.length - a.length);
  return longest === own ? undefined : longest;
}

/**
 * Finds volumes with data that a new one may have been renamed from, the likeliest first. `specs`: all
 * services of the file.
 */
function formerNames(
  state: State,
  mount: NewMount,
  specs: readonly ServiceSpec[],
  findings: VolumeFindings | undefined,
): Former[] {
  const { stack, source, target, last } = mount;
  const ofServices = [...state.services.values()]
    .filter((service) => mayBeFormerSelf(service, mount, specs))
    .flatMap((service) => versionsInUse(state, service))
    .flatMap(({ spec }) => sourcesByTarget(spec).get(target) ?? []);
  const key = stack !== null && source.startsWith(`${stack}_`) ? source.slice(stack.length) : null;
  const isAlike = (name: string): boolean =>
    key !== null && !isBindPath(name) && (name.endsWith(key) || name.startsWith(`${stack}_`));
  const unused = listVolumes(state).filter(({ name, services }) => services.length === 0 && isAlike(name));
  const kept = specs.flatMap(volumeSources);
  const known = [...new Set([...last, ...ofServices, ...unused.map(({ name }) => name)])].flatMap((name) => {
    const home = volumeExists(state, name) ? volumeHome(state, name) : null;
    return home === null ? [] : { name, host: home };
  });
  const ofCompose = (findings?.ofCompose ?? []).filter(
    ({ name }) => key !== null && name.endsWith(key) && !volumeExists(state, name),
  );
  return (
    [...known, ...ofCompose]
      .filter(({ name }) => !kept.includes(name) && !isDrillStack(name.split('_')[0] ?? ''))
      .map(({ name, host }) => ({ name, host: hostName(state, host), owner: otherOwner(state, name, stack) }))
      // A stack that still exists was not renamed just because one of its volumes has the same key.
      .filter(({ name, owner }) => owner === undefined || ofServices.includes(name))
  );
}

/**
 * True for the service itself, and for one of the same image that has left the file or has the same name in
 * another stack.
 */
function mayBeFormerSelf(other: Service, { spec, stack }: NewMount, specs: readonly ServiceSpec[]): boolean {
  if (other.ownName === spec.Name) return true;
  if (stack === null || isOneOff(other) || isGlobal(other.spec)) return false;
  if (imageRepository(specImage(other.spec)) !== imageRepository(specImage(spec))) return false;
  return other.stack === stack
    ? specs.every(({ Name }) => Name !== other.ownName)
    : shortName(other) === shortName({ name: spec.Name, stack });
}

const MAX_NAMED = 3;

function listed(former: readonly Former[]): string {
  const names = former.map(({ name, host }) => `${name} on ${host}`);
  return shortList(names, MAX_NAMED);
}

/** Names the hosts that have files in a folder for which the command has chosen another host. */
export function bindDataElsewhereNotes(state: State, { spec }: ChangeStep, { facts }: Change): string[] {
  const volumes = facts?.volumes;
  if (!volumes) return [];
  return [...new Set(volumeSources(spec))].filter(isBindPath).flatMap((folder) => {
    const home = volumeHome(state, folder);
    const others = hostsWithData(volumes, folder).filter((host) => host !== home);
    if (home === null || others.length === 0) return [];
    const names = sortedNames(state, others);
    const own = hostsWithData(volumes, folder).includes(home) ? 'uses' : 'starts empty in';
    return `${spec.Name} ${own} ${folder} on ${hostName(state, home)}, and ignores the files in that folder on ${names.join(' and ')}: \`${shoalCommand('volume', 'use', folder, names.length > 1 ? 'HOST' : names[0]!)}\` switches to those files`;
  });
}

/** Names the hosts on which the tasks of a global service do not find its `external` volume. */
export function missingExternalVolumeNotes(state: State, { spec }: ChangeStep, { facts }: Change): string[] {
  const lacking = facts?.volumes?.lacking ?? {};
  return [...new Set(isGlobal(spec) ? volumeSources(spec) : [])].flatMap((source) => {
    const names = (lacking[source] ?? []).map((host) => hostName(state, host)).sort();
    if (names.length === 0) return [];
    return `${spec.Name}: external volume ${source} does not exist on ${names.join(', ')}, so a task there starts with an empty one`;
  });
}
