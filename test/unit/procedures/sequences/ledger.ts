/**
 * Lets tasks and outsiders write numbers to the copies of one volume, and finds these numbers on the disks.
 */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { connects } from '../../../../sim/network/paths.ts';
import { after } from '../../../../sim/world/world.ts';
import { folderOf, runningOn } from '../fakes/engine.ts';
import { writeDatedFiles } from '../fakes/file-times.ts';
import { readFiles } from '../fakes/files.ts';
import type { Bed, Machine } from '../mesh.ts';
import { wallOf, writersOf, writesIn } from './oracle.ts';

const WRITE_EVERY_MS = 700;
/** After a partition, hosts need this long to hear of each other and to stop a task. */
export const HEALING_MS = 30_000;
export const READER = 'reader';
/** Staging folders and mirrors are deleted unasked, so a write that only they have is lost. */
const SCRATCH = /\.shoal-(new|old)|shoal-mirrors/;

export interface Write {
  number: number;
  at: number;
  host: string;
  /** otherwise a program that shoal knows nothing of has written to an unused copy */
  isOfTask: boolean;
}

export interface Ledger {
  writes: Write[];
  /** the writes that a task made while another one wrote on the same host, or on a host that it hears */
  doubled: Write[];
  healedAt: number;
  write(machine: Machine, isOfTask: boolean): Write;
}

const numbersIn = (file: string): number[] =>
  existsSync(file) ? writesIn({ rows: readFileSync(file, 'utf8') }) : [];

export const writesOn = ({ docker }: Machine, volume: string): Set<number> =>
  new Set(numbersIn(join(folderOf(docker, volume), 'rows')));

/** Finds the writes in all volumes and folders of all hosts. */
export function writesOnDisks({ machines }: Bed): Set<number> {
  const roots = [...machines.values()].map(({ docker }) => docker.root).filter((root) => existsSync(root));
  const files = roots.flatMap((root) =>
    readdirSync(root, { recursive: true }).map((file) => join(root, String(file))),
  );
  return new Set(files.filter((file) => basename(file) === 'rows' && !SCRATCH.test(file)).flatMap(numbersIn));
}

export const writingHosts = (bed: Bed): Machine[] =>
  writersOf(bed).flatMap(({ machine, container }) => (container.labels['run'] === READER ? [] : machine));

export const hears = ({ mesh }: Bed, one: Machine, other: Machine): boolean =>
  connects(mesh.net.paths, one.host.id, other.host.id);

/** A task writes to the anonymous volume that it has, even if that is another one than `volume`. */
export function openLedger(bed: Bed, volume: () => string): Ledger {
  const ledger: Ledger = {
    writes: [],
    doubled: [],
    healedAt: 0,
    write({ docker, host }, isOfTask) {
      const write = { number: ledger.writes.length, at: wallOf(bed), host: host.name, isOfTask };
      ledger.writes.push(write);
      const [anonymous] = isOfTask ? runningOn(docker).flatMap(({ seen }) => seen.unnamed ?? []) : [];
      const folder = folderOf(docker, anonymous?.volume ?? volume());
      const rows = `${readFiles(folder)['rows'] ?? ''}${write.number} `;
      writeDatedFiles(bed.mesh.world, folder, { rows });
      return write;
    },
  };
  function writeAll(): void {
    const hosts = writingHosts(bed);
    const isSettled = wallOf(bed) > ledger.healedAt + HEALING_MS;
    for (const [at, machine] of hosts.entries()) {
      const write = ledger.write(machine, true);
      const isBeside = (other: Machine) => other === machine || (isSettled && hears(bed, machine, other));
      if (hosts.slice(0, at).some(isBeside)) ledger.doubled.push(write);
    }
  }
  function keepWriting(): void {
    writeAll();
    after(bed.mesh.world, WRITE_EVERY_MS, keepWriting);
  }
  bed.onStart = writeAll;
  keepWriting();
  return ledger;
}
