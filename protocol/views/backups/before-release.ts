/** Finds the backup that a release needs, and the restores that undo earlier releases (rule G14). */

import type { RestoreOffer } from '../../base/contract/backups.ts';
import type { Fix } from '../../base/contract/problems.ts';
import type { ServiceVersionInfo } from '../../base/contract/results.ts';
import type { StackDeployInfo } from '../../base/contract/stacks.ts';
import { hashText } from '../../base/random.ts';
import type { State } from '../../base/state.ts';
import { isoText, type Millis } from '../../base/time.ts';
import { createRestoreOffer } from '../../base/words/restore.ts';
import { clampToPast } from '../../membership/verdict/past.ts';
import { whyBackupsPaused } from '../../model/objects/mesh-backup.ts';
import { loadObject } from '../../model/objects/store.ts';
import { type BackedUpRelease, backedUpReleasesType } from '../../model/objects/types/backed-up-releases.ts';
import { scheduleNow } from '../../model/schedules/ticks.ts';
import { latestReleaseId, type Service } from '../../model/services/read.ts';
import { latestVersionNumber } from '../../model/services/releases/numbers.ts';
import { stackHistory } from '../queries/deploys.ts';
import { backupContents } from './contents.ts';
import { keptBackups } from './info.ts';
import { type BackupPlan, backsUpBeforeRelease, servicesOfPlan, stackBackupPlan } from './plans.ts';
import { backupDemand, backupMemory, backupStatus } from './status.ts';
import { supersededFields } from './superseded.ts';

const MAX_AGE_MS = 300_000;

/**
 * Returns a checksum that changes with each release of the stack. The latest stamp would not, since an
 * automatic update has an old one (rule I2).
 */
export function stackReleaseChecksum(state: State, plan: BackupPlan): string {
  const releases = servicesOfPlan(state, plan).map((service) => `${service.id} ${latestReleaseId(service)}`);
  return hashText(releases.sort().join(), 16);
}

/** Returns the start time of the backup that is recent enough to allow a release now, if there is one. */
export function releaseBackupTime(state: State, plan: BackupPlan): Millis | undefined {
  const { beforeRelease: backup, backups = [] } = backupMemory(state, plan) ?? {};
  if (backup?.release !== stackReleaseChecksum(state, plan)) return undefined;
  const listed = backups.find(({ at }) => at === backup.at);
  if (!listed || supersededFields(state, backupContents(state, plan).volumes, listed)) return undefined;
  const now = scheduleNow(state);
  return now - clampToPast(state, backup.endedAt, now) <= MAX_AGE_MS ? backup.at : undefined;
}

/** Returns null unless a backup before a release was asked for and has not succeeded yet. */
export function pendingReleaseBackup(state: State, stack: string | null): { error: string | null } | null {
  const plan = stackBackupPlan(state, stack);
  if (!plan || !backsUpBeforeRelease(plan)) return null;
  const { memory, error } = backupStatus(state, plan);
  const isPending = memory?.isForRelease || backupDemand(state, plan).request?.isForRelease;
  return isPending ? { error: whyBackupsPaused(state, plan.settings.to) ?? error } : null;
}

const releasesIn = (state: State, stack: string | null): BackedUpRelease[] =>
  stack === null ? [] : (loadObject(state, backedUpReleasesType, stack) ?? []);

/** A deleted backup is not offered, since its time would choose an older one. */
function offerFor(state: State, stack: string | null, release?: BackedUpRelease): RestoreOffer | undefined {
  if (stack === null || !release) return undefined;
  const plan = stackBackupPlan(state, stack);
  if (plan?.settings.to !== release.to) return createRestoreOffer(stack, release, release.to);
  const isKept = keptBackups(state, plan).some(({ at }) => at === release.backupAt);
  return isKept ? createRestoreOffer(stack, release) : undefined;
}

export function deploysWithRestoreOffers(state: State, stack: string): StackDeployInfo[] {
  const releases = releasesIn(state, stack);
  return stackHistory(state, stack).map((deploy) => {
    const release = releases.find(({ at }) => isoText(at) === deploy.at);
    return { ...deploy, restore: offerFor(state, stack, release) };
  });
}

/** Returns the release that has given a service this version. */
const findRelease = (all: BackedUpRelease[], { id }: Service, version: number) =>
  all.findLast(({ services }) => services.some((one) => one.id === id && one.version === version));

export function withRestoreOffers(
  state: State,
  service: Service,
  all: ServiceVersionInfo[],
): ServiceVersionInfo[] {
  const releases = releasesIn(state, service.stack);
  return all.map((info) => {
    const release = findRelease(releases, service, info.number);
    return { ...info, restore: offerFor(state, service.stack, release) };
  });
}

export const wantedVersion = (state: State, { id, next }: Service): number =>
  latestVersionNumber(state, id) + (next?.spec ? 1 : 0);

/**
 * Offers a restore to the backup from before a job's present release. If several releases in a row have
 * failed, it is the backup from before the first.
 */
export function preReleaseRestoreFixes(state: State, service: Service): Fix[] {
  const releases = releasesIn(state, service.stack);
  function firstToFail(version: number): BackedUpRelease | undefined {
    const release = findRelease(releases, service, version);
    const isFix = release?.services.some(({ id, hadFailed }) => id === service.id && hadFailed);
    return (isFix && firstToFail(version - 1)) || release;
  }
  const offer = offerFor(state, service.stack, firstToFail(wantedVersion(state, service)));
  return offer ? [offer] : [];
}
