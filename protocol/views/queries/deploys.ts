/** Puts the deploys of a stack's files together from the releases of its services (rule C51). */

import { isDeployJob } from '../../auction/jobs/former-runs.ts';
import type { DeployVerdict, ShipmentInfo } from '../../base/contract/results.ts';
import type { StackDeployInfo } from '../../base/contract/stacks.ts';
import type { State } from '../../base/state.ts';
import type { Hlc } from '../../base/time.ts';
import { formatStamp, hlcFromWall, hlcOfStamp, isoText } from '../../base/time.ts';
import { loadObject } from '../../model/objects/store.ts';
import type { StoredDeploy } from '../../model/objects/types/stack-deploys.ts';
import { stackDeploysType } from '../../model/objects/types/stack-deploys.ts';
import { stackServices } from '../../model/services/find.ts';
import { awaitsCompletion } from '../../model/services/parts.ts';
import type { Service } from '../../model/services/read.ts';
import type { Release } from '../../model/services/releases/record.ts';
import { hasPassed, isAskedFor } from '../../model/services/releases/record.ts';
import { withSetup } from '../../model/services/releases/setup.ts';
import { versionsOf } from '../../model/services/releases/versions.ts';
import { lastWorkingRelease, wayBack } from '../../model/services/releases/way-back.ts';
import { repeatedCrashes } from '../trial/crashes.ts';
import { putsDataAtRisk } from './update-outcome.ts';

const KEPT = 10;

export interface StackDeploy {
  id: string;
  info: StackDeployInfo;
  /** when its client asked for the plan, or else when it was made */
  plannedAt: Hlc;
  /** empty for a deploy that 0.8 or an earlier release has stored */
  parts: { service: Service; release: Release }[];
  stored?: StoredDeploy;
  /** a rollback of the stack has taken it back */
  isRolledBack: boolean;
}

export const isTakenBack = ({ isRolledBack, info }: StackDeploy): boolean =>
  isRolledBack || info.verdict === 'undone';

/** True if a rollback of the stack has taken back the deploy with this id. */
export const isDeployRolledBack = (state: State, stack: string, id: string): boolean =>
  stackServices(state, stack).some(({ releases }) =>
    releases.some((one) => one.deploy?.takesBack !== undefined && one.deploy.takesBack <= id && id <= one.id),
  );

/** The verdict on a deploy, as far as these releases show it. */
export function deployVerdictOf(releases: readonly Release[]): DeployVerdict {
  const states = releases.map(({ verdict }) => verdict?.state);
  if (states.includes(undefined)) return 'open';
  if (states.every((state) => state === 'replaced')) return 'replaced';
  if (states.every((state) => state === 'worked' || state === 'replaced')) return 'worked';
  const isKept = releases.some(
    ({ verdict, mustRun }) => mustRun && (verdict?.state === 'kept' || verdict?.state === 'worked'),
  );
  return states.includes('undone') && !isKept ? 'undone' : 'failed';
}

/** The keys of the API that say who has shipped a release, and how that has ended. */
export function shipmentOf(releases: readonly Release[]): ShipmentInfo {
  const { user, author, commit, message } = releases[0]?.deploy ?? {};
  if (!releases[0]?.deploy) return {};
  const why =
    releases.find(({ verdict }) => verdict?.why && !verdict.isCause)?.verdict?.why ??
    releases.find(({ verdict }) => verdict?.why)?.verdict?.why;
  return { verdict: deployVerdictOf(releases), why, user, author, commit, message };
}

/** Lists the last deploys that have changed something, oldest first. */
export function stackDeploys(state: State, stack: string): StackDeploy[] {
  const all = stackServices(state, stack).flatMap((service) =>
    service.releases.map((release) => ({ service, release })),
  );
  const ofFiles = Map.groupBy(
    all.filter(({ release }) => release.deploy?.number),
    ({ release }) => release.id,
  );
  const stored = (loadObject(state, stackDeploysType, stack) ?? []).map(storedDeploy);
  const deploys = [...stored, ...[...ofFiles].map(([id, parts]) => recordedDeploy(id, parts))];
  let number = 0;
  return deploys
    .sort((a, b) => (a.id < b.id ? -1 : 1))
    .slice(-KEPT)
    .map((one) => {
      // Both sides of a partition may have used a number.
      number = Math.max(number + 1, one.info.number);
      const isRolledBack = one.isRolledBack || isDeployRolledBack(state, stack, one.id);
      return { ...one, info: { ...one.info, number }, isRolledBack };
    });
}

function recordedDeploy(id: string, parts: StackDeploy['parts']): StackDeploy {
  const { at, by, deploy } = parts[0]!.release;
  const { number = 0, caller = null, plannedAt = hlcOfStamp(id), removed = [] } = deploy ?? {};
  const changed = parts.flatMap(
    ({ service, release: { number, replaced, changes = [] } }): StackDeployInfo['services'] => {
      if (!replaced && number === 1) return [{ service: service.name, result: 'created', changes }];
      return changes.length > 0 ? [{ service: service.name, result: 'updated', changes }] : [];
    },
  );
  const services = [
    ...changed,
    ...removed.map((service) => ({ service, result: 'removed' as const, changes: [] })),
  ];
  const shipment = shipmentOf(parts.map(({ release }) => release));
  const info = { number, at: isoText(at ?? 0), by: by ?? '', caller, services, ...shipment };
  return { id, info, plannedAt, parts, isRolledBack: false };
}

function storedDeploy(stored: StoredDeploy): StackDeploy {
  const { number, at, by, caller, plannedAt = hlcFromWall(at), undone } = stored;
  const services = stored.services.map(({ service, result, changes }) => ({ service, result, changes }));
  const id = formatStamp(hlcFromWall(at), '').slice(0, 11) + String(number).padStart(9, '0');
  return {
    id,
    info: { number, at: isoText(at), by, caller, services },
    plannedAt,
    parts: [],
    stored,
    isRolledBack: Boolean(undone),
  };
}

export const stackHistory = (state: State, stack: string): StackDeployInfo[] =>
  stackDeploys(state, stack)
    .map(({ info }) => info)
    .reverse();

/** `isLast`: else a service that was down before does not count, since it may have crashed for weeks. */
function hasFailed(state: State, { parts }: StackDeploy, isLast: boolean): boolean {
  return parts.some(({ service, release }) => {
    const { verdict, wasDown, isNew, mustRun, generations } = release;
    if (!verdict || verdict.state === 'replaced') return true;
    if (verdict.isCause) return !wasDown || isNew;
    if (!mustRun || isNew || (wasDown && !isLast)) return false;
    return generations.at(-1) === service.generation
      ? repeatedCrashes(state, service)?.isOfRelease
      : release.wasFailing && release.crashedOnTrial;
  });
}

/** True if a release has passed that has followed a migration, or has given data to a new image. */
function hasChangedData(state: State, { parts }: StackDeploy): boolean {
  const passed = parts.filter(({ release }) => hasPassed(release) && release.mustRun);
  return passed.some(({ service, release }) => {
    const back = wayBack(service.releases, release);
    if (!back || isDeployJob(state, service)) return false;
    const hasMigrated = passed.some((job) => awaitsCompletion(service.spec, job.service.ownName));
    return hasMigrated || putsDataAtRisk(state, service, withSetup(service.spec, back));
  });
}

/** Returns the last deploy. If that has failed, the failed ones just before it come first. */
export function deploysToTakeBack(state: State, stack: string): StackDeploy[] {
  const deploys = stackDeploys(state, stack);
  const last = deploys.at(-1);
  if (!last || !hasFailed(state, last, true)) return deploys.slice(-1);
  const ends = (one: StackDeploy): boolean =>
    !hasFailed(state, one, false) || hasChangedData(state, one) || (one.isRolledBack && !last.isRolledBack);
  return deploys.slice(deploys.slice(0, -1).findLastIndex(ends) + 1);
}

/** What these deploys have done to one service. */
export interface DeployedChange {
  service: Service;
  /** the release from before them; undefined if they have created the service, or it is no longer kept */
  before: Release | undefined;
  isNew: boolean;
  /** another command has changed the service since, or has taken them back */
  isChangedSince: boolean;
}

export function changesOf(state: State, deploys: readonly StackDeploy[]): DeployedChange[] {
  const [{ stored } = {}] = deploys;
  if (stored) return stored.services.flatMap((one) => storedChange(state, one));
  const ids = deploys.map(({ id }) => id);
  return [
    ...Map.groupBy(
      deploys.flatMap(({ parts }) => parts),
      ({ service }) => service,
    ),
  ].map(([service, parts]) => {
    const { releases } = service;
    // A change by another command between two of the deploys is not taken back.
    const other = releases
      // A new secret that has not mended a failed release is no reason to keep that release.
      .filter(({ deploy, verdict }) => deploy?.kind !== 'secret' || !verdict?.isCause)
      .findLast(
        (one) => one.id > ids[0]! && !ids.includes(one.id) && isAskedFor(one) && !one.isRepeat && !one.failed,
      );
    const own = parts.flatMap(({ release }) => (release.id > (other?.id ?? '') ? release : []));
    // The release that has created a service is its way back, unless it has failed.
    const first = own.find(({ isNew, verdict }) => !isNew || verdict?.isCause) ?? own[0];
    const isNew = first?.isNew === true;
    return {
      service,
      isNew,
      before: first && !isNew ? wayBack(releases, first) : undefined,
      isChangedSince: !first,
    };
  });
}

/** 0.8 has stored the numbers of the versions, and the settings that the deploy has replaced. */
function storedChange(
  state: State,
  { id, result, versions, earlier }: StoredDeploy['services'][number],
): DeployedChange[] {
  const service = state.services.get(id);
  if (!service) return [];
  const all = versionsOf(service.releases);
  const present = all.at(-1)!;
  const [from = present.number, to = present.number] = versions ?? [];
  const version = lastWorkingRelease(all.filter(({ number }) => number <= from));
  const settings =
    earlier && version?.number === from ? { ...present.settings, ...earlier.settings } : version?.settings;
  const isNew = result === 'created';
  const before = version && !isNew ? { ...version, settings } : undefined;
  return [
    { service, isNew, before, isChangedSince: present.number > to + Number(service.back !== undefined) },
  ];
}
