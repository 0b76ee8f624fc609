/**
 * Runs a command, and checks the laws of data:
 * 1. A restore leaves the protection as it is, and lists the changes that a deploy would.
 * 2. For each volume, `latest` brings back no write that a person has gone back from, if another backup
 * exists. It loses no
 *    write that a backup of the data in use has.
 * 3. Without force, no two hosts write one volume. Every lost write lies in an announced span.
 * 4. Every advised command is accepted, and every announced failover happens. On hosts that are well, the
 * task runs.
 */
import { isDeepStrictEqual } from 'node:util';
import { pathInRepository } from '../../../../agent/data/backups/layout.ts';
import type { FailoverPlan } from '../../../../protocol/base/contract/failovers.ts';
import type { RestoredStack } from '../../../../protocol/base/contract/recover.ts';
import type { ServiceDeployPlan } from '../../../../protocol/base/contract/results.ts';
import { BACKUP_LABEL, FENCED_LABEL, STANDBY_LABEL } from '../../../../protocol/base/formats/labels.ts';
import { isoText } from '../../../../protocol/base/time.ts';
import { play, pullPlug } from '../mesh.ts';
import { DB, UPLOADS } from '../shop.ts';
import { wallOf, writersOf, writesIn } from './oracle.ts';
import { adviceIn, ordersOf, promisesFailover, spansIn } from './reading.ts';
import {
  attempt,
  isWell,
  machinesOf,
  primaryOf,
  problemsIn,
  RELEASES,
  specIn,
  stackOf,
  type Week,
} from './week.ts';

const SETTLE_MS = 6_000;
const FAILOVER_MS = 90_000;

const protectionIn = (week: Week) =>
  [BACKUP_LABEL, FENCED_LABEL, STANDBY_LABEL].map((label) => specIn(week).Labels?.[label]);
const timesOf = ({ oracle }: Week, writes: number[]): string =>
  [Math.min(...writes), Math.max(...writes)].map((number) => isoText(oracle.times[number]!)).join(' to ');
const isServed = ({ bed }: Week): boolean => writersOf(bed).some(({ machine }) => isWell(machine));

/** Lists the writes to a volume in each whole backup. */
function backupsIn({ bed }: Week, volume: string): number[][] {
  const all = bed.repository.snapshots ?? [];
  const manifests = all.flatMap(({ tags, files }) => (tags.includes('manifest') ? Object.values(files) : []));
  return all
    .filter(({ id, paths }) => paths.includes(pathInRepository(volume)) && manifests.join().includes(id))
    .map(({ files }) => writesIn(files));
}

/** Call this before a restore of `latest`, and its result afterwards. */
function watchLatest(week: Week, volume: string): () => void {
  const { oracle, faults } = week;
  const isRejected = (number: number): boolean => oracle.rejected.has(number);
  const backups = backupsIn(week, volume);
  const hasGoodBackup = backups.some((writes) => !writes.some(isRejected));
  const inUse = backups.findLast((writes) => writes.every((number) => oracle.present.has(number))) ?? [];
  return () => {
    const saved = new Set(backups.flat());
    const back = oracle.returned.filter((number) => isRejected(number) && saved.has(number));
    if (hasGoodBackup && back.length > 0)
      faults.push(`2: the rejected writes of ${timesOf(week, back)} are back in ${volume}`);
    const gone = inUse.filter((number) => !oracle.present.has(number));
    if (gone.length > 0) faults.push(`2: ${volume} lacks the saved writes of ${timesOf(week, gone)}`);
  };
}

/** Call this before a restore, and its result afterwards. */
async function watchRestore(week: Week, isLatest: boolean) {
  const { faults } = week;
  const protection = protectionIn(week);
  const checks = isLatest ? [DB, UPLOADS].map((volume) => watchLatest(week, volume)) : [];
  const changes = new Map<string, string[]>();
  for (const image of RELEASES) {
    const order = {
      route: 'POST /deploy/plan',
      query: { quick: 'true' },
      body: stackOf(image, week.protection),
    } as const;
    changes.set(image, (await attempt<ServiceDeployPlan[]>(week, order)).data?.[0]?.changes ?? []);
  }
  return ({ at, items }: Pick<RestoredStack, 'at'> & Partial<RestoredStack>): void => {
    if (!isDeepStrictEqual(protectionIn(week), protection)) faults.push('1: the protection has changed');
    const row = items?.find(({ type }) => type === 'service');
    const wanted = changes.get(specIn(week).TaskTemplate.ContainerSpec.Image)?.join(', ');
    if (row && row.result !== 'kept' && (row.detail ?? '') !== wanted)
      faults.push(`1: the table says "${row.detail}", and a deploy "${wanted}"`);
    for (const check of checks) check();
    week.announced.push([Date.parse(at), wallOf(week.bed)]);
  };
}

function checkWrites(week: Week): void {
  const { oracle, announced, faults } = week;
  const isAnnounced = (at: number): boolean => announced.some(([from, to]) => from <= at && at <= to);
  const silent = oracle.lost.splice(0).filter((number) => !isAnnounced(oracle.times[number]!));
  const doubled = oracle.doubled.splice(0);
  if (silent.length > 0) faults.push(`3: the writes of ${timesOf(week, silent)} are lost unannounced`);
  if (doubled.length > 0) faults.push(`3: two hosts have written from ${timesOf(week, doubled)}`);
  for (const number of oracle.returned.splice(0)) oracle.rejected.delete(number);
}

/** Tries the commands that have a dry run. The step `obey` runs any advised command. */
async function checkAdvice(week: Week, text: string): Promise<void> {
  for (const line of adviceIn(text)) {
    const { trial } = ordersOf(line);
    if (!trial) continue;
    const answer = await attempt<FailoverPlan>(week, trial);
    if (!answer.isDone || (answer.data?.danger && !line.includes('--force')))
      week.faults.push(`4: the advice "${line}" would be refused: ${answer.text}`);
  }
}

export async function checkPromise(week: Week, text: string): Promise<void> {
  if (promisesFailover(text) && !(await play(week.bed, FAILOVER_MS, () => isServed(week))))
    week.faults.push('4: the announced failover does not happen');
}

/** Reads `shoal status` after a step. */
export async function checkStatus(week: Week): Promise<void> {
  const canRun = week.volumes.every((volume) => primaryOf(week, volume)) && machinesOf(week).every(isWell);
  if (canRun && !(await play(week.bed, FAILOVER_MS, () => isServed(week))))
    week.faults.push('4: all hosts are well, and no task runs');
  const text = problemsIn(week);
  // What a failover would lose is no announcement of one that has happened.
  week.announced.push(...spansIn(text, 0, 0));
  checkWrites(week);
  await checkAdvice(week, text);
  week.advice.push(...adviceIn(text));
}

export async function run(week: Week, line: string, { isAdvised = false } = {}): Promise<boolean> {
  const { bed, oracle } = week;
  const checkRestore = line.includes('restore') ? await watchRestore(week, !/--at \d/.test(line)) : null;
  const lastWrite = oracle.times.at(-1) ?? 0;
  const { isDone, data, text } = await attempt<RestoredStack>(week, ordersOf(line).order);
  week.diary.push(`  shoal ${line}: ${isDone ? 'done' : 'refused'} ${text}`);
  if (isAdvised && !isDone) week.faults.push(`4: the advice "${line}" is refused: ${text}`);
  if (isDone && line.startsWith('host rm')) {
    const name = line.split(' ')[2]!;
    week.removed.add(name);
    if (text.includes('switch it off')) pullPlug(bed, bed.machines.get(name)!);
  }
  const primary = primaryOf(week);
  await checkAdvice(week, text);
  await checkPromise(week, text);
  await play(bed, SETTLE_MS);
  if (primaryOf(week) === primary) week.advice.push(...adviceIn(text));
  if (!isDone || !/recover|restore|revert|use|failover(?!.*--keep)/.test(line)) return isDone;
  const isRunning = await play(bed, FAILOVER_MS, () => isServed(week));
  // After the restore of one volume, the task may still wait for the other.
  if (!isRunning && !line.startsWith('volume'))
    week.faults.push('4: the command has succeeded, and no task runs');
  checkRestore?.(data!);
  week.announced.push(...spansIn(text, lastWrite, wallOf(bed)));
  if (/restore|revert|--undo/.test(line)) for (const number of oracle.lost) oracle.rejected.add(number);
  if (line.includes('--force')) oracle.lost.push(...oracle.doubled.splice(0));
  checkWrites(week);
  return true;
}
