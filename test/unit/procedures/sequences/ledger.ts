/**
 * Lets tasks and outsiders write numbers to the copies of one volume, and finds these numbers on the disks.
 */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { slotService, splitClaimId } from '../../../../protocol/base/slot.ts';
import { connects } from '../../../../sim/network/paths.ts';
import { after } from '../../../../sim/world/world.ts';
import { type Container, folderOf } from '../fakes/engine.ts';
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
  /** the writes that a task made beside another one that it hears, unless both are replicas on one host */
  doubled: Write[];
  healedAt: number;
  /** without a container, an outsider writes */
  write(machine: Machine, container?: Container): Write;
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

export const writingTasks = (bed: Bed) =>
  writersOf(bed).filter(({ container }) => container.labels['run'] !== READER);

export const writingHosts = (bed: Bed): Machine[] => writingTasks(bed).map(({ machine }) => machine);

const slotOf = ({ seen }: Container): string => splitClaimId(seen.claim).slot;

function areReplicas(one: Container, other: Container): boolean {
  const isOfOneService = slotService(slotOf(one)) === slotService(slotOf(other));
  return isOfOneService && slotOf(one) !== slotOf(other);
}

export const hears = ({ mesh }: Bed, one: Machine, other: Machine): boolean =>
  connects(mesh.net.paths, one.host.id, other.host.id);

/** A task writes to its container, and to the volume that it has, even if that is not `volume`. */
export function openLedger(bed: Bed, volume: () => string): Ledger {
  const ledger: Ledger = {
    writes: [],
    doubled: [],
    healedAt: 0,
    write({ docker, host }, container) {
      const isOfTask = container !== undefined;
      const write = { number: ledger.writes.length, at: wallOf(bed), host: host.name, isOfTask };
      ledger.writes.push(write);
      container?.ownFiles.push(write.number);
      const folder = folderOf(docker, container?.volumes[0] ?? volume());
      const rows = `${readFiles(folder)['rows'] ?? ''}${write.number} `;
      writeDatedFiles(bed.mesh.world, folder, { rows });
      return write;
    },
  };
  function writeAll(): void {
    const tasks = writingTasks(bed);
    const isSettled = wallOf(bed) > ledger.healedAt + HEALING_MS;
    for (const [at, { machine, container }] of tasks.entries()) {
      const write = ledger.write(machine, container);
      const isBeside = (other: (typeof tasks)[number]): boolean =>
        other.machine === machine
          ? !areReplicas(container, other.container)
          : isSettled && hears(bed, machine, other.machine);
      if (tasks.slice(0, at).some(isBeside)) ledger.doubled.push(write);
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
