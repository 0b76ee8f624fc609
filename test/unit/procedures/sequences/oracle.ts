/**
 * Lets every running task write numbers, and knows from the files alone which of them the data in use has.
 */
import { appendFileSync } from 'node:fs';
import { join } from 'node:path';
import { TRUE_WALL_MS } from '../../../../sim/machine/clocks.ts';
import { after } from '../../../../sim/world/world.ts';
import { type Container, folderOf, runningOn } from '../fakes/engine.ts';
import { type Files, readFiles } from '../fakes/files.ts';
import { outside } from '../fakes/life.ts';
import type { Bed } from '../mesh.ts';

const WRITE_EVERY_MS = 700;

export interface Oracle {
  /** the time of each write, by its number */
  times: number[];
  /** the writes that the newest container has */
  present: Set<number>;
  /**
   * the writes that have left the data in use, and those that have returned to it; the laws empty both lists
   */
  lost: number[];
  returned: number[];
  /** the writes that a person has gone back from */
  rejected: Set<number>;
  /** the writes of a container that ran beside a newer one */
  doubled: number[];
}

export const wallOf = ({ mesh }: Bed): number => TRUE_WALL_MS + mesh.world.now;
export const writesIn = ({ rows = '' }: Files): number[] => rows.split(' ').filter(Boolean).map(Number);

export const writersOf = (bed: Bed) =>
  [...bed.machines.values()].flatMap((machine) =>
    runningOn(machine.docker).flatMap((container) =>
      container.held || container.isFenced ? [] : { machine, container },
    ),
  );

export function openOracle(bed: Bed): Oracle {
  const oracle: Oracle = {
    times: [],
    present: new Set(),
    lost: [],
    returned: [],
    rejected: new Set(),
    doubled: [],
  };
  let newest: Container | undefined;
  function write(): void {
    for (const { machine, container } of writersOf(bed))
      for (const volume of container.volumes) {
        const number = oracle.times.push(wallOf(bed)) - 1;
        appendFileSync(join(folderOf(machine.docker, volume), 'rows'), `${number} `);
        if (container === newest) oracle.present.add(number);
        else oracle.doubled.push(number);
      }
  }
  function keepWriting(): void {
    outside(write);
    after(bed.mesh.world, WRITE_EVERY_MS, keepWriting);
  }
  bed.onStart = ({ docker }, container) => {
    const found = new Set(
      container.volumes.flatMap((volume) => writesIn(readFiles(folderOf(docker, volume)))),
    );
    oracle.lost.push(...[...oracle.present].filter((number) => !found.has(number)));
    oracle.returned.push(...[...found].filter((number) => !oracle.present.has(number)));
    oracle.present = found;
    newest = container;
    write();
  };
  keepWriting();
  return oracle;
}
