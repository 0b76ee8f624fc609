/** Decides whether the settings of a backup still have to be tested, on which hosts, and whether that may create the repository (rules U10, U11). */

import type { BackupTrial } from '../../base/contract/backups.ts';
import { kindOfAddress, plainAddress } from '../../base/formats/backups.ts';
import type { HostId } from '../../base/identity.ts';
import { hash32 } from '../../base/random.ts';
import type { State } from '../../base/state.ts';
import { hlcWall, stampedAt } from '../../base/time.ts';
import { integer, list, nullable, object, text } from '../../base/wire/shape.ts';
import { isFuture } from '../../membership/verdict/past.ts';
import { liveHosts } from '../../membership/verdict/view.ts';
import { newestOf } from '../../model/objects/files/versions.ts';
import { whyHeld } from '../../model/objects/mesh-backup.ts';
import { ERROR_LENGTH, readDuty, type Subject } from '../../rows/records/duty.ts';
import { contentsOf, NO_DATA_YET } from './contents.ts';
import { type BackupPlan, backupPlans } from './plans.ts';
import { BACKUPS, demandOf, memoryOf } from './standing.ts';

const hostsShape = list(text(100));

const triedShape = object({
  name: text(300),
  /** a hash of the settings and secrets that were tested */
  id: text(64),
  hosts: hostsShape,
  /** the operator's request for a backup that was waiting then */
  asked: nullable(text(64)),
  at: integer(),
  error: nullable(text(ERROR_LENGTH)),
  /** failures in a row */
  tries: integer(),
});
export type Tried = ReturnType<typeof triedShape>;

/** `worked` lists the hosts on which the repository has ever worked. `tried` has the last test of each backup. */
const shape = object({ worked: hostsShape, tried: list(triedShape) });
export type RepositoryMemory = ReturnType<typeof shape>;

export const REPOSITORIES = { type: 'repository', shape };

export function subjectOf({ settings }: BackupPlan): Subject {
  const address = plainAddress(settings.to);
  return { name: String(hash32(address)), id: address.slice(-300) };
}

const rememberedOf = (state: State, plan: BackupPlan): RepositoryMemory =>
  readDuty(state.table, REPOSITORIES, subjectOf(plan))?.memory ?? { worked: [], tried: [] };

const secretVersions = ({ table }: State, { settings }: BackupPlan): string[] =>
  [settings.password, settings.credentials].flatMap((name) =>
    name === undefined ? [] : (newestOf(table, 'secret', name)?.id ?? []),
  );

/** Returns the live hosts that the backup would use. Null: it is too early to tell, and other hosts may have no way to the repository. */
export function hostsToTry(state: State, plan: BackupPlan): HostId[] | null {
  const { volumes, leftOut } = contentsOf(state, plan);
  const live = liveHosts(state);
  if (volumes.length > 0) {
    const homes = volumes.flatMap(({ copies }) => copies.find(({ isUsed }) => isUsed)?.hostId ?? []);
    const hosts = [...new Set(homes)].filter((host) => live.includes(host));
    return hosts.length > 0 ? hosts : null;
  }
  const { request, isDue } = demandOf(state, plan);
  if (!request && !isDue && leftOut.some(({ why }) => why === NO_DATA_YET)) return null;
  const host = readDuty(state.table, BACKUPS, plan)?.host;
  return live.filter((one) => one === host);
}

/** `tried` is the last test of exactly these settings. */
export function trialOf(state: State, plan: BackupPlan): BackupTrial & { tried: Tried | undefined } {
  const { to, image } = plan.settings;
  const versions = secretVersions(state, plan);
  const id = String(hash32(JSON.stringify([to, image, versions])));
  const previous = rememberedOf(state, plan).tried.find(({ name }) => name === plan.name);
  const tried = previous?.id === id ? previous : undefined;
  const is = (stage: BackupTrial['state'], error: string | null = null) => ({
    id,
    state: stage,
    error,
    tried,
  });
  if (whyHeld(state, to) !== null) return is('waiting');
  const lastAt = memoryOf(state, plan)?.last?.at ?? 0;
  // A backup from before the clocks were set back proves nothing about later settings and tests.
  const succeededAt = isFuture(state, lastAt) && !isFuture(state, tried?.at ?? 0) ? 0 : lastAt;
  const error = tried && tried.at >= succeededAt ? tried.error : null;
  const { request } = demandOf(state, plan);
  const isAsked = request !== null && request.id !== tried?.asked && (request.mayInit || error !== null);
  if (!isAsked) {
    if (error !== null) return is('failed', error);
    const changedAt = Math.max(
      ...versions.map((version) => hlcWall(stampedAt(version))),
      ...plan.members.map(({ service }) => service.updatedAt),
    );
    // `shoal backups set` has tested the mesh's repository, and a successful backup proves more than a test.
    if (plan.isOfMesh || succeededAt > (tried ? 0 : changedAt)) return is('ok');
  }
  const hosts = hostsToTry(state, plan);
  if (hosts === null) return is('waiting');
  const isTried = !isAsked && tried && hosts.every((host) => tried.hosts.includes(host));
  return is(isTried ? 'ok' : 'running');
}

/** A folder of the same name may be another repository on each host, so only the hosts of this backup count for it. */
export function mayCreate(state: State, plan: BackupPlan, hosts: readonly HostId[]): boolean {
  const memory = memoryOf(state, plan);
  if (demandOf(state, plan).request?.mayInit ?? memory?.mayInit) return true;
  if (plan.isOfMesh || memory?.last) return false;
  const { worked } = rememberedOf(state, plan);
  const proven = backupPlans(state).filter(
    (other) => subjectOf(other).id === subjectOf(plan).id && memoryOf(state, other)?.last,
  );
  if (kindOfAddress(plan.settings.to) !== 'folder') return worked.length === 0 && proven.length === 0;
  const known = [...worked, ...proven.flatMap((other) => hostsToTry(state, other) ?? [])];
  return !hosts.some((host) => known.includes(host));
}
