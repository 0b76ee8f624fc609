/**
 * The law of copies:
 * 1. Every acknowledged write stays on some disk until a command deletes it.
 * 2. If the data of any replica lacks a task's write, a person chose that, or an alert names it.
 * 3. Hosts that hear each other never write one volume at once.
 * 4. A crash, a reboot and a move that does not happen leave a task its files outside volumes.
 */
import { isoText } from '../../../../protocol/base/time.ts';
import { overallStatus } from '../../../../protocol/views/overview/status.ts';
import { stateOf } from '../../../../sim/mesh/mesh.ts';
import { ask, type Order } from '../ask.ts';
import { type Bed, type Machine, play } from '../mesh.ts';
import { hears, type Ledger, type Write, writesOn, writesOnDisks, writingTasks } from './ledger.ts';
import { wallOf } from './oracle.ts';
import { ordersOf, type Span, spansIn } from './reading.ts';
import type { Protection } from './week.ts';

/** Tasks take this long to stop, and write until then. */
export const STOP_MS = 8_000;
const SETTLE_MS = STOP_MS + 7_000;
const LIMIT_MS = 180_000;

export interface Scene {
  bed: Bed;
  ledger: Ledger;
  pick<T>(choices: readonly T[]): T;
  /** a volume, or a folder of the project */
  volume: string;
  isAnonymous: boolean;
  replicas: number;
  protection: Protection;
  hasReader: boolean;
  hasBackup: boolean;
  /** the host that a partition has cut off from the others */
  cutOff: Machine | null;
  /** the writes that a command has deleted */
  deleted: Set<number>;
  /** the writes that were missing from a copy when a person chose it */
  givenUp: Set<number>;
  announced: Span[];
  diary: string[];
}

export const hostsOf = ({ bed }: Scene): Machine[] => [...bed.machines.values()];

/** Gives an order, which may be refused. */
export async function give(scene: Scene, asker: Machine, title: string, order: Order): Promise<boolean> {
  const asked = ask(asker, order);
  if (!(await play(scene.bed, LIMIT_MS, asked.end))) throw new Error(`${title} gets no answer`);
  scene.diary.push(`  on ${asker.host.name}, ${title}: ${asked.end()} ${asked.said.join('; ')}`);
  return asked.end() === 'done';
}

export const settle = ({ bed }: Scene): Promise<unknown> => play(bed, SETTLE_MS);

export const type = (scene: Scene, asker: Machine, line: string): Promise<boolean> =>
  give(scene, asker, `shoal ${line}`, ordersOf(line).order);

/**
 * Runs a command that chooses the data on `chosen`. A host that does not hear it writes on, which the person
 * has not chosen. `next` is given right after the answer.
 */
export async function choose(
  scene: Scene,
  asker: Machine,
  chosen: Machine,
  line: string,
  next?: Order,
): Promise<void> {
  const { bed, ledger, volume } = scene;
  const isDone = await type(scene, asker, line);
  const answeredAt = wallOf(bed);
  if (next) await give(scene, asker, next.route, next);
  await settle(scene);
  if (!isDone) return;
  const kept = writesOn(chosen, volume);
  for (const { number, at, host } of ledger.writes) {
    const isStopping = at <= answeredAt + SETTLE_MS && hears(bed, asker, bed.machines.get(host)!);
    if (!kept.has(number) && (at <= answeredAt || isStopping)) scene.givenUp.add(number);
  }
}

/** Runs a command that deletes the copy on `holder`. */
export async function remove(scene: Scene, asker: Machine, holder: Machine): Promise<void> {
  const doomed = writesOn(holder, scene.volume);
  const isDone = await type(scene, asker, `volume rm ${scene.volume} --host ${holder.host.name}`);
  if (isDone) for (const number of doomed) scene.deleted.add(number);
  await settle(scene);
}

export const problemsOn = ({ host }: Machine): string =>
  JSON.stringify(overallStatus(stateOf(host)).troubles);

function faultOf(law: string, writes: Write[]): string[] {
  if (writes.length === 0) return [];
  const hosts = [...new Set(writes.map(({ host }) => host))].join(' and ');
  return [`${law}: the writes on ${hosts} from ${isoText(writes[0]!.at)} to ${isoText(writes.at(-1)!.at)}`];
}

/** Only a whole mesh has one copy in use. */
async function faultsOfDataInUse(scene: Scene): Promise<string[]> {
  const { bed, ledger, givenUp, announced } = scene;
  if (scene.cutOff) return [];
  if (!(await play(bed, LIMIT_MS, () => writingTasks(bed).length === scene.replicas)))
    return [`all hosts are well, and ${writingTasks(bed).length} tasks run`];
  const tasks = writingTasks(bed);
  announced.push(...spansIn(problemsOn(tasks[0]!.machine), 0, 0));
  const inUse = tasks
    .map(({ machine, container }) => writesOn(machine, container.volumes[0]!))
    .reduce((ofAll, ofOne) => ofAll.intersection(ofOne));
  const isAnnounced = ({ at }: Write): boolean => announced.some(([from, to]) => from <= at && at <= to);
  const missing = ledger.writes.filter(({ number, isOfTask }) => isOfTask && !inUse.has(number));
  const silent = missing.filter((write) => !givenUp.has(write.number) && !isAnnounced(write));
  return faultOf('2, missing unannounced', silent);
}

export const ownFilesOf = ({ bed }: Scene): Set<number> =>
  new Set(writingTasks(bed).flatMap(({ container }) => container.ownFiles));

/** `ownFiles`: those that the containers must still have. */
export async function faultsOf(scene: Scene, ownFiles: Set<number>): Promise<string[]> {
  const { bed, ledger, deleted } = scene;
  const ofDataInUse = await faultsOfDataInUse(scene);
  const stored = writesOnDisks(bed);
  const lost = ledger.writes.filter(({ number }) => !stored.has(number) && !deleted.has(number));
  const gone = ownFiles.difference(ownFilesOf(scene));
  const ofContainers = ledger.writes.filter(({ number }) => gone.has(number));
  return [
    ...faultOf('1, on no disk', lost),
    ...ofDataInUse,
    ...faultOf('3, two writers', ledger.doubled),
    ...faultOf('4, gone from the container', ofContainers),
  ];
}
