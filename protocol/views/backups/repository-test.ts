/**
 * Decides whether the settings of a backup still have to be tested, on which hosts, and whether that may
 * create the repository (rules U10, U11).
 */

import type { RepositoryTest } from '../../base/contract/backups.ts';
import { normalizeRepository, repositoryKind } from '../../base/formats/backups.ts';
import type { HostId } from '../../base/identity.ts';
import { hash32 } from '../../base/random.ts';
import type { State } from '../../base/state.ts';
import { hlcOfStamp, hlcWall } from '../../base/time.ts';
import { integer, list, nullable, object, text } from '../../base/wire/shape.ts';
import { isBeyondClockSkew } from '../../membership/verdict/past.ts';
import { liveHosts } from '../../membership/verdict/view.ts';
import { newestFileVersion } from '../../model/objects/files/versions.ts';
import { whyBackupsPaused } from '../../model/objects/mesh-backup.ts';
import { type DutySubject, MAX_DUTY_ERROR_LENGTH, readDuty } from '../../rows/records/duty.ts';
import { backupContents, NO_DATA_YET_REASON } from './contents.ts';
import { type BackupPlan, backupPlans } from './plans.ts';
import { BACKUP_MEMORY, backupDemand, backupMemory } from './status.ts';

const hostsShape = list(text(100));

const triedShape = object({
  name: text(300),
  /** a hash of the settings and secrets that were tested */
  id: text(64),
  hosts: hostsShape,
  /** the operator's request for a backup that was waiting then */
  asked: nullable(text(64)),
  at: integer(),
  error: nullable(text(MAX_DUTY_ERROR_LENGTH)),
  /** failures in a row */
  tries: integer(),
});
export type RepositoryTestRecord = ReturnType<typeof triedShape>;

/**
 * `worked` lists the hosts on which the repository has ever worked. `tried` has the last test of each backup.
 */
const shape = object({ worked: hostsShape, tried: list(triedShape) });
export type RepoTestMemory = ReturnType<typeof shape>;

export const REPO_TEST_MEMORY = { type: 'repository', shape };

export function repoTestSubject({ settings }: BackupPlan): DutySubject {
  const address = normalizeRepository(settings.to);
  return { name: String(hash32(address)), id: address.slice(-300) };
}

const rememberedOf = (state: State, plan: BackupPlan): RepoTestMemory =>
  readDuty(state.table, REPO_TEST_MEMORY, repoTestSubject(plan))?.memory ?? { worked: [], tried: [] };

const secretVersions = ({ table }: State, { settings }: BackupPlan): string[] =>
  [settings.password, settings.credentials].flatMap((name) =>
    name === undefined ? [] : (newestFileVersion(table, 'secret', name)?.id ?? []),
  );

/**
 * Returns the live hosts that the backup would use. Null: it is too early to tell, and other hosts may have
 * no way to the repository.
 */
export function repositoryTestHosts(state: State, plan: BackupPlan): HostId[] | null {
  const { volumes, leftOut } = backupContents(state, plan);
  const live = liveHosts(state);
  if (volumes.length > 0) {
    // The backup goes on without a host that has only anonymous volumes.
    const named = volumes.filter(({ unnamed }) => !unnamed);
    const needed = named.length > 0 ? named : volumes;
    const homes = needed.flatMap(({ copies }) => copies.find(({ isUsed }) => isUsed)?.hostId ?? []);
    const hosts = [...new Set(homes)].filter((host) => live.includes(host));
    return hosts.length > 0 ? hosts : null;
  }
  const { request, isDue } = backupDemand(state, plan);
  if (!request && !isDue && leftOut.some(({ why }) => why === NO_DATA_YET_REASON)) return null;
  const host = readDuty(state.table, BACKUP_MEMORY, plan)?.host;
  return live.filter((one) => one === host);
}

/** `tried` is the last test of exactly these settings. */
export function repositoryTestStatus(
  state: State,
  plan: BackupPlan,
): RepositoryTest & { tried: RepositoryTestRecord | undefined } {
  const { to, image } = plan.settings;
  const versions = secretVersions(state, plan);
  const id = String(hash32(JSON.stringify([to, image, versions])));
  const previous = rememberedOf(state, plan).tried.find(({ name }) => name === plan.name);
  const tried = previous?.id === id ? previous : undefined;
  const is = (stage: RepositoryTest['state'], error: string | null = null) => ({
    id,
    state: stage,
    error,
    tried,
  });
  if (whyBackupsPaused(state, to) !== null) return is('waiting');
  const lastAt = backupMemory(state, plan)?.last?.at ?? 0;
  // A backup from before the clocks were set back proves nothing about later settings and tests.
  const succeededAt =
    isBeyondClockSkew(state, lastAt) && !isBeyondClockSkew(state, tried?.at ?? 0) ? 0 : lastAt;
  const error = tried && tried.at >= succeededAt ? tried.error : null;
  const { request } = backupDemand(state, plan);
  const isAsked = request !== null && request.id !== tried?.asked && (request.mayInit || error !== null);
  if (!isAsked) {
    if (error !== null) return is('failed', error);
    const changedAt = Math.max(
      ...versions.map((version) => hlcWall(hlcOfStamp(version))),
      ...plan.members.map(({ service }) => service.updatedAt),
    );
    // `shoal backups set` has tested the mesh's repository, and a successful backup proves more than a test.
    if (plan.isOfMesh || succeededAt > (tried ? 0 : changedAt)) return is('ok');
  }
  const hosts = repositoryTestHosts(state, plan);
  if (hosts === null) return is('waiting');
  const isTried = !isAsked && tried && hosts.every((host) => tried.hosts.includes(host));
  return is(isTried ? 'ok' : 'running');
}

/**
 * A folder of the same name may be another repository on each host, so only the hosts of this backup count
 * for it.
 */
export function mayCreateRepository(state: State, plan: BackupPlan, hosts: readonly HostId[]): boolean {
  const memory = backupMemory(state, plan);
  if (backupDemand(state, plan).request?.mayInit ?? memory?.mayInit) return true;
  if (plan.isOfMesh || memory?.last) return false;
  const { worked } = rememberedOf(state, plan);
  const proven = backupPlans(state).filter(
    (other) => repoTestSubject(other).id === repoTestSubject(plan).id && backupMemory(state, other)?.last,
  );
  if (repositoryKind(plan.settings.to) !== 'folder') return worked.length === 0 && proven.length === 0;
  const known = [...worked, ...proven.flatMap((other) => repositoryTestHosts(state, other) ?? [])];
  return !hosts.some((host) => known.includes(host));
}
