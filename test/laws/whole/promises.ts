/** What must hold for clients in every second of a scenario. */

import type { Host } from '../../../sim/machine/host.ts';
import { alive, type Mesh } from '../../../sim/mesh/mesh.ts';
import {
  areConnected,
  dataOf,
  isNeighbour,
  type OpenAddress,
  openAddresses,
  reaches,
  type Task,
  tasksAround,
} from './clients.ts';
import { imageOf, isPrivate, neighbourAddresses, openedBy, type StackFile } from './files.ts';

export interface Promised {
  /** the last file that has worked, and all that were deployed since */
  files: StackFile[];
  /** these answer at each host */
  addresses: string[];
  /** the data of the last file that has worked, and the host that has it */
  data: { text: string; host: Host } | null;
  /** the host with the database's volume */
  databaseHost: Host | null;
  /** a task may have stopped before its successor starts */
  hasWebGap: boolean;
  /** tasks may not reach the others, as while the database restarts */
  hasReachGap: boolean;
  /** hosts are recovering from an accident */
  isShaken: boolean;
  /** all hosts have heard of the last file */
  isSpread: boolean;
  /** no command has ended the access rule of the last file that has worked */
  keepsRule: boolean;
}

const fileOf = ({ files }: Promised, { plan }: Task): StackFile | undefined =>
  files.find((file) => imageOf(file) === plan.image);

/** A task is behind an address only if its own file has opened that port of the container. */
function exposures(promised: Promised, open: OpenAddress): string[] {
  const { address, targets } = open;
  const { files, isSpread, keepsRule } = promised;
  if (!files.some((file) => openedBy(file).has(address))) return [`${address} is open, but no file opens it`];
  const last = files.at(-1)!;
  return targets.flatMap(({ task, port }) => {
    if (!task) return [];
    const { image } = task.plan;
    if (isNeighbour(task))
      return files.flatMap(neighbourAddresses).includes(address) ? [] : `${address} exposes ${image}`;
    const own = fileOf(promised, task);
    if (!own || ![...openedBy(own).values()].includes(port)) return `${address} exposes ${port} of ${image}`;
    // An access rule belongs to its service, so an old owner does not get that of the new one.
    const isLocked =
      (isSpread && isPrivate(last) && own.front === last.front) || (keepsRule && own === files[0]);
    if (isLocked && !open.isPrivate) return `${address} leads to ${image} without the access rule`;
    return [];
  });
}

function wrongData(promised: Promised, task: Task): string[] {
  const { data, files } = promised;
  if (!data || fileOf(promised, task) !== files[0] || dataOf(task) === data.text) return [];
  return [`${task.plan.image} serves from [${dataOf(task)}], and not from [${data.text}]`];
}

const isAround = (mesh: Mesh, from: Host, host: Host): boolean =>
  host.hasPower && (host === from || !mesh.net.paths.cuts.has(`${from.id}>${host.id}`));

function outages(mesh: Mesh, promised: Promised, host: Host, open: readonly OpenAddress[]): string[] {
  const { addresses, data, hasWebGap } = promised;
  const lacksData = data !== null && data.text !== '' && !isAround(mesh, host, data.host);
  if (hasWebGap || lacksData) return [];
  return addresses.flatMap((address) => {
    const targets = open.find((one) => one.address === address)?.targets ?? [];
    if (targets.length === 0) return `${address} does not answer`;
    return targets.some(({ task }) => !task) ? `${address} leads to a container that does not answer` : [];
  });
}

/** A serving task reaches what its own file gives it, and no network that no file gives it. */
function wrongReach(mesh: Mesh, promised: Promised, task: Task): string[] {
  const { files, databaseHost, hasReachGap } = promised;
  const own = fileOf(promised, task);
  if (!own) return [];
  const hasDatabase = databaseHost !== null && isAround(mesh, task.host, databaseHost);
  const names = hasDatabase ? ['db', own.alias] : [];
  const missed = names.filter((name) => !reaches(mesh, task, name, 'db'));
  if (own.usesCache && !reaches(mesh, task, 'cache', 'cache')) missed.push('cache');
  const faults = (hasReachGap ? [] : missed).map((name) => `${task.plan.image} does not reach ${name}`);
  const caches = tasksAround(mesh, task.host).filter(({ plan }) => plan.image.startsWith('cache:'));
  if (!files.some(({ usesCache }) => usesCache) && caches.some((cache) => areConnected(task, cache)))
    faults.push(`${task.plan.image} reaches the cache, but no file lets it`);
  return faults;
}

function brokenAt(mesh: Mesh, promised: Promised, host: Host): string[] {
  const open = openAddresses(mesh, host);
  const serving = new Set(open.flatMap(({ targets }) => targets.flatMap(({ task }) => task ?? [])));
  const faults = [
    ...open.flatMap((one) => exposures(promised, one)),
    ...[...serving].flatMap((task) => wrongData(promised, task)),
  ];
  if (promised.isShaken) return faults;
  const own = [...serving].filter((task) => task.host === host);
  return [
    ...faults,
    ...outages(mesh, promised, host, open),
    ...own.flatMap((task) => wrongReach(mesh, promised, task)),
  ];
}

export const brokenPromises = (mesh: Mesh, promised: Promised): string[] =>
  alive(mesh).flatMap((host) => brokenAt(mesh, promised, host).map((fault) => `${host.name}: ${fault}`));
