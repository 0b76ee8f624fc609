/** The application: one task that appends each order to two files in each of its two volumes. */
import { appendFileSync, existsSync, statSync } from 'node:fs';
import { join } from 'node:path';
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import { type Container, folderOf, runningOn } from './fakes/engine.ts';
import { type Files, readFiles } from './fakes/files.ts';
import { outside } from './fakes/life.ts';
import type { Bed, Machine } from './mesh.ts';

export const [DB, UPLOADS] = ['shop_db', 'shop_uploads'];
export const FOLDER = '/project/data';

export const shopSpec = (labels: Record<string, string> = {}, volumes = [DB, UPLOADS]): ServiceSpec => ({
  Name: 'shop_app',
  Labels: labels,
  TaskTemplate: {
    ContainerSpec: {
      Image: 'app:1',
      Mounts: volumes.map((Source) => ({
        Type: Source.startsWith('/') ? 'bind' : 'volume',
        Source,
        Target: join('/', Source),
      })),
    },
  },
  Mode: { Replicated: { Replicas: 1 } },
});

/** Returns the orders in a volume's files. Throws unless both files have the same. */
export function ordersIn(files: Files, what: string): string {
  const { a, b, ...others } = files;
  if (a !== undefined && a === b && Object.keys(others).length === 0) return a;
  throw new Error(`${what} is not whole: ${JSON.stringify(files)}`);
}

export const ordersOn = ({ docker, host }: Machine, volume: string): string =>
  ordersIn(readFiles(folderOf(docker, volume)), `${volume} on ${host.name}`);

export interface Shop {
  /** all orders that the shop has taken, as its files have them */
  orders: string;
  /** what must never happen, even for a moment */
  faults: string[];
  /** takes an order, unless the shop is paused or stopped */
  sell(): void;
  /** the containers that run with this volume */
  writers(volume: string): { machine: Machine; container: Container }[];
}

export function openShop(bed: Bed): Shop {
  /** A container keeps the folders that it has mounted, whatever is renamed. */
  const mounted = new WeakMap<Container, string>();
  const inodesOf = ({ docker }: Machine, { volumes }: Container): string =>
    volumes.map((volume) => statSync(folderOf(docker, volume), { throwIfNoEntry: false })?.ino).join();
  let count = 0;
  const shop: Shop = {
    orders: '',
    faults: [],
    writers: (volume) =>
      [...bed.machines.values()].flatMap((machine) =>
        runningOn(machine.docker).flatMap((container) =>
          container.volumes.includes(volume) ? { machine, container } : [],
        ),
      ),
    sell() {
      const [writer, second] = shop.writers(DB);
      if (second) shop.faults.push('two containers write the data');
      if (!writer || writer.container.held) return;
      const { machine, container } = writer;
      if (inodesOf(machine, container) !== mounted.get(container))
        return void shop.faults.push('a folder was replaced under a running container');
      const order = `${++count} `;
      shop.orders += order;
      for (const volume of container.volumes)
        for (const file of ['a', 'b'])
          outside(() => appendFileSync(join(folderOf(machine.docker, volume), file), order));
    },
  };
  bed.onStart = (machine, container) => {
    mounted.set(container, inodesOf(machine, container));
    const isWhole = (volume: string): boolean =>
      ['a', 'b'].every((file) => existsSync(join(folderOf(machine.docker, volume), file)));
    if (count > 0 && !container.volumes.every(isWhole))
      shop.faults.push(`${container.seen.name} has started on ${machine.host.name} without its files`);
    shop.sell();
  };
  return shop;
}
