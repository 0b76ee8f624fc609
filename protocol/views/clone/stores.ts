/**
 * Lists the places in which the services of a stack keep data, each with its new volume in a clone (rule Q1).
 */

import { slotsWhenStarted } from '../../auction/slots/slots.ts';
import { isBindPath } from '../../base/formats/folder.ts';
import { fillSlotTemplate } from '../../base/formats/templates.ts';
import { hash32 } from '../../base/random.ts';
import { slotIndex } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { isGlobal, replicasOf, type Service, shortName } from '../../model/services/read.ts';
import { sharedFoldersOf } from '../../model/services/shared-folders.ts';
import { isScratchPath } from '../../model/volumes/anonymous.ts';
import { inheritedAnonymousVolumes } from '../../model/volumes/inherited.ts';
import {
  multiHostSourcesOf,
  replicaVolumeName,
  storedSharing,
  volumeDrivers,
  volumeSources,
} from '../../model/volumes/of-slot.ts';
import { decideSharing } from '../../model/volumes/sharing.ts';

export interface CloneStorage {
  /** a volume or writable bind mount as specifications name it, or `SERVICE:PATH` for anonymous volumes */
  source: string;
  /** the volume that the clone's specifications name */
  as: string;
  isShared: boolean;
  users: Service[];
  /** the volume of each replica, and its name in the clone */
  volumes: { name: string; as: string }[];
  /** only for anonymous volumes: their path in the container */
  path?: string;
  /** only for anonymous volumes: none of them has files */
  isBlank?: boolean;
  /** why no copy can be made */
  obstacle?: string | undefined;
}

/** Leaves room for the number of a replica. */
const MAX_CHARACTERS = 90;
const SLOT = '{{.Task.Slot}}';

/** Returns a function that gives each source a name of its own in the clone. */
function namer(stack: string, clone: string): (source: string) => string {
  const taken = new Set<string>();
  return (source) => {
    const short = source.startsWith(`${stack}_`) ? source.slice(stack.length + 1) : source;
    const parts = fillSlotTemplate(short, '\0').split('\0');
    const words = parts.map((part) => part.replace(/[^\w-]+/g, '-')).join(SLOT);
    const plain = `${clone}_${words.replace(/^-/, '')}`;
    const isFit = plain.length <= MAX_CHARACTERS && !taken.has(plain);
    const name = isFit
      ? plain
      : `${clone}_${hash32(source).toString(16)}${parts.length > 1 ? `-${SLOT}` : ''}`;
    taken.add(name);
    return name;
  };
}

const mountedBy = ({ spec }: Service): string[] => [...volumeSources(spec), ...multiHostSourcesOf(spec)];

function obstacleOf(source: string, users: readonly Service[]): string | undefined {
  if (users.some(({ spec }) => volumeDrivers(spec).some(([name, made]) => name === source && made)))
    return 'it has a driver or options, so its files are elsewhere';
  if (users.some(({ spec }) => sharedFoldersOf(spec).includes(source)))
    return 'it is a shared folder that other hosts may write to during the copy';
  const global = users.find(({ spec }) => isGlobal(spec));
  return global && `the global service ${global.name} has different data on each host`;
}

function namedStore(state: State, source: string, as: string, users: Service[]): CloneStorage {
  const obstacle = obstacleOf(source, users);
  const isShared =
    !users.some(({ spec }) => isGlobal(spec)) &&
    (storedSharing(state, source) ?? decideSharing(state, source));
  const length = isShared ? 1 : Math.max(1, ...users.map(({ spec }) => replicasOf(spec)));
  const volumes = Array.from({ length }, (_, at) => ({
    name: replicaVolumeName(source, at + 1),
    as: replicaVolumeName(as, at + 1),
  }));
  return { source, as, isShared, users, volumes, obstacle };
}

function anonymousStores(state: State, service: Service, nameOf: (source: string) => string): CloneStorage[] {
  const all = slotsWhenStarted(state, service)
    .flatMap((slot) => inheritedAnonymousVolumes(state, slot))
    .filter(({ path }) => !isScratchPath(path));
  return [...Map.groupBy(all, ({ path }) => path)].map(([path, found]) => {
    const as = nameOf(`${shortName(service)}${path}`);
    const source = `${service.name}:${path}`;
    const obstacle = obstacleOf(source, [service]);
    const newest = new Map(found.map(({ slot, volume }) => [obstacle ? 1 : Number(slotIndex(slot)), volume]));
    const volumes = [...newest].map(([index, name]) => ({ name, as: replicaVolumeName(as, index) }));
    return {
      source,
      as,
      isShared: false,
      users: [service],
      volumes,
      path,
      obstacle,
      isBlank: found.every(({ holds }) => holds === 'nothing'),
    };
  });
}

export function cloneStorageOf(
  state: State,
  stack: string,
  clone: string,
  services: readonly Service[],
): CloneStorage[] {
  const nameOf = namer(stack, clone);
  // The stack's own volumes come first, so that they keep their short names.
  const rank = (source: string): number => (source.startsWith(`${stack}_`) ? 0 : isBindPath(source) ? 2 : 1);
  const sources = [...new Set(services.flatMap(mountedBy))].sort().sort((a, b) => rank(a) - rank(b));
  return [
    ...sources.map((source) => {
      const users = services.filter((one) => mountedBy(one).includes(source));
      return namedStore(state, source, nameOf(source), users);
    }),
    ...services.flatMap((service) => anonymousStores(state, service, nameOf)),
  ];
}
