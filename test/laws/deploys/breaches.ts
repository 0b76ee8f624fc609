/** Compares what runs, and what clients get, with the lists of the oracle. */

import type { Host } from '../../../sim/machine/host.ts';
import { alive, type Mesh } from '../../../sim/mesh/mesh.ts';
import {
  areConnected,
  type OpenAddress,
  openAddresses,
  passwordOf,
  reaches,
  tasksAround,
} from '../whole/clients.ts';
import { imageOf, serviceOf } from './files.ts';
import { entriesOf, frontOf, type Name, type Release, type Stack, wantedIn } from './oracle.ts';

export class Breach extends Error {
  readonly found: string;

  constructor(breaches: string[], story: string[]) {
    const found = [...new Set(breaches)].join('; ');
    super([found, ...story].join('\n'));
    this.found = found;
  }
}

/** What holds in every second of a step. */
export interface Bounds {
  /** the releases before and after the step, and those that it tries */
  releases: [Name, Release][];
  /** these addresses answer, unless hosts are recovering from an accident */
  answering: string[];
  isShaken: boolean;
}

export const addressesOf = ({ published, route }: Release): string[] =>
  [published ? `port ${published}` : [], route ?? []].flat();

/** A request takes the route with the longest path. */
function imagesAt(open: OpenAddress[], request: string): string[] {
  const matches = open.filter(({ address }) => `${request}/`.startsWith(`${address.replace(/\/$/, '')}/`));
  const [route] = matches.sort((a, b) => b.address.length - a.address.length);
  return route?.targets.map(({ task }) => task?.plan.image ?? 'nothing') ?? [];
}

function surplus(open: OpenAddress[], releases: [Name, Release][]): string[] {
  const allowed = releases.flatMap(([, release]) => addressesOf(release));
  return open.flatMap(({ address }) =>
    allowed.includes(address.replace(/\/$/, '')) ? [] : `${address} is open`,
  );
}

/**
 * A container must reach the database if all releases of its image say so. It must not if no release of its
 * service does.
 */
function wrongNetworks(mesh: Mesh, host: Host, releases: [Name, Release][]): string[] {
  const tasks = tasksAround(mesh, host);
  const database = tasks.find(({ plan }) => serviceOf(plan.image) === 'db');
  const isInBack = ([, { networks }]: [Name, Release]): boolean => networks.includes('back');
  return tasks.flatMap((task) => {
    const { image } = task.plan;
    if (!database || task === database || task.host !== host) return [];
    const ofService = releases.filter(([name]) => name === serviceOf(image));
    const own = ofService.filter((one) => imageOf(...one) === image);
    if (own.length === 0) return [];
    if (areConnected(task, database)) return ofService.some(isInBack) ? [] : `${image} reaches the database`;
    // An undo may stop a crashing service while its engine starts one more container.
    if (image.endsWith('-crash') && !task.seen.listening?.length) return [];
    return own.every(isInBack) ? `${image} does not reach the database` : [];
  });
}

export function breachesNow(mesh: Mesh, { releases, answering, isShaken }: Bounds): string[] {
  const images = releases.map((one) => imageOf(...one));
  return alive(mesh).flatMap((host) => {
    const open = openAddresses(mesh, host);
    const strays = tasksAround(mesh, host).filter(({ plan }) => !images.includes(plan.image));
    const always = [...surplus(open, releases), ...strays.map(({ plan }) => `${plan.image} is back`)];
    if (isShaken) return always;
    const silent = answering.filter((address) => imagesAt(open, address).every((one) => one === 'nothing'));
    return [
      ...always,
      ...silent.map((one) => `${one} does not answer`),
      ...wrongNetworks(mesh, host, releases),
    ];
  });
}

function wrongTasks(mesh: Mesh, host: Host, stack: Stack): string[] {
  const wanted = wantedIn(stack);
  const front = frontOf(wanted);
  const counts = { [front]: stack.replicas, migrate: 0, worker: Number(!stack.isWorkerStopped) };
  const expected = entriesOf(wanted).flatMap(([name, one]) =>
    Array(counts[name] ?? 1).fill(imageOf(name, one)),
  );
  const trying = stack.trying.map((one) => imageOf(...one));
  const tasks = tasksAround(mesh, host).filter(({ plan }) => !trying.includes(plan.image));
  const running = tasks.map(({ plan }) => plan.image).sort();
  if (running.join() !== expected.sort().join()) return [`[${running}] run instead of [${expected}]`];
  return tasks.flatMap((task) => {
    const { image } = task.plan;
    if (serviceOf(image) !== front) return [];
    if (passwordOf(task) !== `password${stack.password}`) return `${image} has ${passwordOf(task)}`;
    const needsDatabase = wanted[front]!.networks.includes('back');
    return needsDatabase && !reaches(mesh, task, 'db', 'db') ? `${image} does not find the database` : [];
  });
}

/** At rest, clients get the last entry of each list, with its ports, routes and networks. */
export function breachesAtRest(mesh: Mesh, stack: Stack): string[] {
  const wanted = entriesOf(wantedIn(stack));
  const releases = [...wanted, ...stack.leftovers, ...stack.trying];
  return alive(mesh).flatMap((host) => {
    const open = openAddresses(mesh, host);
    const misled = wanted.flatMap(([name, release]) =>
      addressesOf(release).flatMap((address) => {
        const images = [...new Set(imagesAt(open, address))].join() || 'nothing';
        return images === imageOf(name, release) ? [] : `${address} leads to ${images}`;
      }),
    );
    return [
      ...misled,
      ...surplus(open, releases),
      ...wrongTasks(mesh, host, stack),
      ...wrongNetworks(mesh, host, releases),
    ];
  });
}
