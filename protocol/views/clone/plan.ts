/** Plans a clone: its services, the source of each volume, and all refusals that the records allow. */

import { runOnceSucceededAt } from '../../auction/jobs/once.ts';
import { jobAffectsVolume } from '../../auction/standby/repeat-jobs.ts';
import type { CloneOptions } from '../../base/contract/clones.ts';
import type { Failure } from '../../base/contract/errors.ts';
import type { ServiceSpec } from '../../base/contract/spec.ts';
import { failure } from '../../base/failures/errors.ts';
import { cleanPath, isBindPath, isSystemPath } from '../../base/formats/folder.ts';
import type { State } from '../../base/state.ts';
import { didYouMean } from '../../base/text/nearest.ts';
import { shoalCommand } from '../../base/text/shell-word.ts';
import { isDrillStack } from '../../base/words/clones.ts';
import { liveHosts } from '../../membership/verdict/view.ts';
import { networksOf } from '../../model/services/attachments.ts';
import { findStack, isFailure } from '../../model/services/find.ts';
import { clonedFrom } from '../../model/services/options/clone.ts';
import { containerJoins } from '../../model/services/options/joins.ts';
import { rawMountsOf } from '../../model/services/options/mesh-socket.ts';
import { isGlobal, isOneOff, replicasOf, type Service, shortName } from '../../model/services/read.ts';
import { isVolumeOfSource } from '../../model/volumes/of-slot.ts';
import { guestsOf } from '../../network/overlay/guests.ts';
import { listVolumes } from '../queries/volumes.ts';
import { whyNotIsolatable } from './isolation.ts';
import { type CloneCopy, planCloneCopies, whyUnfitForClone } from './sources.ts';
import { type CloneContext, cloneSpec, nameInClone } from './spec.ts';
import { type CloneStorage, cloneStorageOf } from './stores.ts';

export interface ClonePlan {
  specs: ServiceSpec[];
  copies: CloneCopy[];
  /** all volumes of the clone, also those that start empty */
  volumes: string[];
  /** the jobs with `runs: once` whose work is in the copies, with the end of that work */
  succeededAt: Record<string, number>;
  notes: string[];
}

const MAX_NAME = 63;

const refuse = (why: string): Failure => failure('BAD_REQUEST', why);

/** Users may write a name of the stack with or without its prefix. */
export const matchesNameInStack = (stack: string, given: string, whole: string): boolean =>
  given === whole || `${stack}_${given}` === whole;

function unknownOf(stack: string, given: readonly string[], known: readonly string[]): string | undefined {
  const name = given.find((one) => !known.some((whole) => matchesNameInStack(stack, one, whole)));
  return name === undefined ? undefined : `${name}${didYouMean(name, new Set(known))}`;
}

function serviceFault(service: Service, { as, services }: Omit<CloneContext, 'stores'>): string | undefined {
  const advice = `omit it with --without ${shortName(service)}`;
  const access = whyNotIsolatable(service.spec);
  if (access) return `${service.name} ${access}, so no clone of it can be isolated: ${advice}`;
  const joined = containerJoins(service.spec).find(
    (one) => !services.some(({ name }) => name === one.service),
  );
  if (joined)
    return `${service.name} shares a namespace or volumes with ${joined.service}, which is not cloned: ${advice}`;
  const name = nameInClone(as, service);
  return name.length > MAX_NAME
    ? `the name ${name} would have over ${MAX_NAME} characters: ${advice}`
    : undefined;
}

/** Refuses a clone whose stack, services or networks exist. */
export function refuseTakenCloneName(
  state: State,
  as: string,
  specs: readonly ServiceSpec[],
): Failure | null {
  const taken = (what: string, or = ''): Failure =>
    failure('NAME_TAKEN', `${what}: give the clone another name${or}`);
  const all = [...state.services.values()];
  // DNS ignores case, so `db.Shop` would answer for `db.shop`.
  const held = all.find(({ stack }) => stack?.toLowerCase() === as.toLowerCase());
  if (held) {
    const or =
      clonedFrom(held.spec) === undefined ? '' : `, or run \`${shoalCommand('stack', 'rm', held.stack!)}\``;
    return taken(`the stack ${held.stack} exists`, or);
  }
  const networks = specs.flatMap((spec) => networksOf({ spec, stack: as }));
  for (const service of all) {
    if (specs.some(({ Name }) => Name === service.ownName))
      return taken(`a service ${service.ownName} exists`);
    const network = networksOf(service).find((name) => networks.includes(name));
    if (network) return taken(`${service.name} is already on a network named ${network}`);
  }
  const joined = [...guestsOf(state).values()]
    .flatMap((guest) => guest.networks)
    .find((name) => networks.includes(name));
  return joined === undefined ? null : taken(`a container is already on a network named ${joined}`);
}

/** A service without tasks counts as healthy, although nothing has read its data. */
function refuseIdle(stores: readonly CloneStorage[], copies: readonly CloneCopy[]): Failure | null {
  const idle = stores.find(
    ({ users, volumes }) =>
      users.every(({ spec }) => !isGlobal(spec) && replicasOf(spec) === 0) &&
      volumes.some(({ as }) => copies.some((copy) => copy.as === as)),
  );
  if (!idle) return null;
  const name = shortName(idle.users[0]!);
  return refuse(
    `no task would use the copy of ${idle.source}, since ${name} has 0 replicas: scale it up, or omit it with --without ${name}`,
  );
}

/** Older data under a name of the clone would be taken for a copy. */
function refuseVolumes(state: State, stores: readonly CloneStorage[]): Failure | null {
  const names = listVolumes(state)
    .filter(
      ({ name, copies, services }) =>
        copies.length + services.length > 0 && stores.some(({ as }) => isVolumeOfSource(as, name)),
    )
    .map(({ name }) => name);
  if (names.length === 0) return null;
  return failure(
    'NAME_TAKEN',
    `the clone needs new volumes, but these already exist (${names.join(', ')}): give it another name, or run \`${shoalCommand('volume', 'rm', ...names)}\``,
  );
}

function mountNotes({ services, stores }: CloneContext): string[] {
  const folders = stores.map(({ source }) => source).filter(isBindPath);
  const binds = services.flatMap(({ spec }) => rawMountsOf(spec)).filter((mount) => mount.Type === 'bind');
  return binds.flatMap(({ Source, ReadOnly }) => {
    const path = cleanPath(Source);
    if (!ReadOnly && isSystemPath(path) && !folders.includes(path))
      return `${path} of the host is mounted read-only`;
    const outer = folders.find((folder) => path.startsWith(`${folder}/`));
    if (outer === undefined) return [];
    return folders.includes(path)
      ? `${path} and ${outer} become separate volumes`
      : `${path} is mounted read-only from the original, and not from the copy of ${outer}`;
  });
}

/**
 * A job runs again only if all its data starts empty. One without known data may have written to any volume.
 */
function successesIn(state: State, { as, services, stores }: CloneContext, copies: readonly CloneCopy[]) {
  const volumes = stores.flatMap((store) => store.volumes.map(({ name }) => name));
  const successes: ClonePlan['succeededAt'] = {};
  for (const job of services) {
    const endedAt = runOnceSucceededAt(state, job);
    if (endedAt === undefined) continue;
    const own = volumes.filter((volume) => jobAffectsVolume(state, job, volume));
    const isCopied = copies.some(({ volume }) => own.length === 0 || own.includes(volume));
    if (isCopied) successes[nameInClone(as, job)] = endedAt;
  }
  return successes;
}

/** `choice.from` is absent for a drill without a preference. */
export function planClone(
  state: State,
  stack: string,
  as: string,
  choice: CloneOptions,
): ClonePlan | Failure {
  const { without = [], empty = [], from } = choice;
  const found = findStack(state, stack);
  if (isFailure(found)) return found;
  const all = found.filter((one) => !isOneOff(one));
  const stranger = unknownOf(
    stack,
    without,
    all.map(({ name }) => name),
  );
  if (stranger) return refuse(`${stack} has no service named ${stranger} to omit`);
  const wanted = all.filter(({ name }) => !without.some((one) => matchesNameInStack(stack, one, name)));
  const services = wanted.filter(({ schedule }) => !schedule);
  if (services.length === 0) return refuse(`no service of ${stack} is left to clone`);
  const [fault] = services.flatMap((one) => serviceFault(one, { stack, as, services }) ?? []);
  if (fault) return refuse(fault);
  if (liveHosts(state).every((host) => whyUnfitForClone(state, host) !== null))
    return refuse(
      'a clone needs a host that has the overlay network and accepts tasks: `shoal doctor` shows why there is none',
    );
  const stores = cloneStorageOf(state, stack, as, services);
  const unknown = unknownOf(
    stack,
    empty,
    cloneStorageOf(state, stack, as, all).map(({ source }) => source),
  );
  if (unknown) return refuse(`${stack} has no data named ${unknown} to omit`);
  const data = planCloneCopies(
    state,
    stores,
    from,
    ({ source, isBlank = false }) =>
      (isBlank && from !== 'live') || empty.some((one) => matchesNameInStack(stack, one, source)),
  );
  if (typeof data === 'string') return refuse(data);
  if (from !== 'live' && !data.copies.some((copy) => (from ?? copy.from) === copy.from))
    return refuse(`no volume of ${stack} has a ${from ?? 'backup or standby'} to start from`);
  const cloning = { stack, as, services, stores };
  const specs = services.map((service) => cloneSpec(cloning, service));
  const jobs = wanted.flatMap(({ name, schedule }) =>
    schedule ? `${name} is omitted, since it has a schedule` : [],
  );
  return (
    (isDrillStack(as) ? refuseIdle(stores, data.copies) : null) ??
    refuseTakenCloneName(state, as, specs) ??
    refuseVolumes(state, stores) ?? {
      specs,
      copies: data.copies,
      succeededAt: successesIn(state, cloning, data.copies),
      volumes: stores.flatMap(({ volumes }) => volumes.map((one) => one.as)),
      notes: [...new Set([...jobs, ...data.notes, ...mountNotes(cloning)])],
    }
  );
}
