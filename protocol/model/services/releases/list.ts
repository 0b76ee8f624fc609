/** Puts the releases of all hosts into one list for each service (rule C90). */

import type { ServiceSpec } from '../../../base/contract/spec.ts';
import { hlcOfStamp, MAX_DATE_MS } from '../../../base/time.ts';
import { sameValue } from '../../../base/wire/same.ts';
import {
  currentGeneration,
  generationAfterRollback,
  TASK_TEMPLATE_GROUP,
} from '../../../rows/records/generation.ts';
import type { AutoRollbackRecord } from '../../../rows/records/rollout.ts';
import type { Table } from '../../../rows/records/table.ts';
import { latestEntry } from '../../../rows/records/table.ts';
import { serviceChangedAt } from '../auto-release.ts';
import { storedSpec } from '../join.ts';
import { rolledBackSpec } from '../rolled-back.ts';
import { olderRollback, olderVersions } from './older.ts';
import type { Release, ReleaseEnding } from './record.ts';
import { contentOf, hasBegun, hasPassed, isAskedFor, storedReleases } from './record.ts';
import { isSameSetup, setupOf } from './setup.ts';
import { lastWorkingRelease } from './way-back.ts';

const KEPT_RELEASES = 10;
const KEPT_VERSIONS = 10;

export interface ServiceReleases {
  /** in the order of their containers, oldest first */
  all: readonly Release[];
  /** the last release that has begun, which is what the field groups say */
  current: Release & { spec: ServiceSpec };
}

/** Undefined if the service has no readable specification. */
export function releasesOf(table: Table, id: string): ServiceReleases | undefined {
  const releases = table.releases.get(id) ?? readReleases(table, id);
  if (releases) table.releases.set(id, releases);
  return releases;
}

const inOrder = (a: Release, b: Release): number =>
  a.stamp - b.stamp || Number(a.id > b.id) - Number(a.id < b.id);

function readReleases(table: Table, id: string): ServiceReleases | undefined {
  const spec = storedSpec(table, id);
  if (!spec) return undefined;
  const generation = currentGeneration(table, id);
  // Both sides of a partition may have stored the release that they found.
  const stored = [...new Map(storedReleases(table, id).map((one) => [one.id, one])).values()]
    .filter((one) => !hasBegun(one) || one.stamp <= hlcOfStamp(generation))
    // The field groups of a release that has waited may arrive before its verdict.
    .map((one) =>
      one.stamp === hlcOfStamp(generation) && !hasBegun(one) ? { ...one, generations: [generation] } : one,
    )
    .sort(inOrder);
  const older = olderVersions(table, id, setupOf(spec)).filter((one) =>
    stored.every(({ id }) => id !== one.id),
  );
  const recorded = [...older, ...stored];
  if (stored.length > 0) recorded.sort((a, b) => a.stamp - b.stamp);
  const back = stored.length === 0 ? olderRollback(table, id, spec, older) : undefined;
  const found = foundReleases(table, id, spec, recorded.findLast(hasBegun));
  if (back && found[0]) found.push(...olderReturn(table, id, found.pop()!, back));
  const waiting = recorded.filter(({ stamp }) => stamp > hlcOfStamp(generation));
  const all = withOutcomes([...recorded.filter((one) => !waiting.includes(one)), ...found, ...waiting]);
  return { all: retained(all), current: all.findLast(hasBegun) as ServiceReleases['current'] };
}

/**
 * Returns what the field groups say, unless the last release says it too. They differ after an upgrade, after
 * a digest was pinned, and if both sides of a partition have changed different groups.
 */
function foundReleases(table: Table, id: string, spec: ServiceSpec, last: Release | undefined): Release[] {
  const generation = currentGeneration(table, id);
  const stamp = hlcOfStamp(generation);
  const found = { ...contentOf(spec), number: 1, stamp, writtenAs: stamp, generations: [generation] };
  if (last?.spec && last.generations.includes(generation)) {
    const isSame = isSameSetup(last, found) && sameValue(last.settings, found.settings);
    return isSame
      ? []
      : [
          {
            ...found,
            id: `${last.id}+`,
            generations: last.generations,
            isRepeat: true,
            at: last.at,
            by: last.by,
            byHost: last.byHost,
          },
        ];
  }
  const at = Math.min(MAX_DATE_MS, serviceChangedAt(table, id, stamp));
  const byHost = latestEntry(table, 'service', id, TASK_TEMPLATE_GROUP)!.row.origin;
  return [{ ...found, id: generation, at, by: null, byHost }];
}

/** Shows an automatic rollback of 0.8 as the release that has failed, and its undo. */
function olderReturn(
  table: Table,
  id: string,
  failed: Release,
  back: AutoRollbackRecord & { version: Release },
): Release[] {
  const { from, why, at, version } = back;
  const generation = generationAfterRollback(from);
  const content = contentOf(rolledBackSpec(table, id, failed.spec!, back));
  const undo = { of: failed.id, to: version.id, why };
  return [
    { ...failed, failed: why },
    { ...failed, ...content, id: generation, generations: [generation], at, byHost: undefined, undo },
  ];
}

/** Adds each release's number and outcome, and the earlier generations that have the same containers. */
function withOutcomes(releases: readonly Release[]): Release[] {
  const endings = new Map(
    releases.flatMap(({ replaced }) => (replaced ? [[replaced.id, replaced.ending]] : [])),
  );
  const all: Release[] = [];
  for (const release of releases) {
    const before = all.findLast(hasBegun);
    const least = (before?.number ?? 0) + 1;
    const number = release.isRepeat && before ? before.number : Math.max(release.number, least);
    // The failed tasks of a release that was undone must not count against a new try.
    const same = hasBegun(release)
      ? all.findLast((one) => hasBegun(one) && one.verdict?.state !== 'undone' && isSameSetup(one, release))
      : undefined;
    const earlier = same?.generations.filter((one) => !release.generations.includes(one)) ?? [];
    const generations = [...earlier, ...release.generations];
    all.push({ ...release, ...outcomeOf(release, endings.get(release.id)), number, generations });
  }
  return all;
}

/** A release has worked if its verdict says so, or if it was serving when the next one came (rule C76). */
function outcomeOf(release: Release, ending: ReleaseEnding | undefined): Partial<Release> {
  const { deploy, verdict, isNew, mustRun } = release;
  const failed = verdict?.state === 'undone' ? verdict.why : release.failed;
  if (failed !== undefined)
    return { ...ending, failed, isUnproven: true, updateFailure: failed, hasData: false };
  if (!deploy) return ending ?? {};
  // Newer code must not return to restored data, so nothing leads past a restore.
  if (deploy.kind === 'restore' || (hasPassed(release) && mustRun))
    return { ...ending, isUnproven: false, updateFailure: undefined };
  if (hasPassed(release) || isNew) return ending ?? {};
  if (verdict?.state === 'failed') return ending ?? { isUnproven: true, updateFailure: verdict.why };
  return { ...ending, isUnproven: true };
}

/** Keeps the latest releases, the last one of each of the latest versions, and always the way back. */
function retained(all: readonly Release[]): Release[] {
  const begun = all.filter(hasBegun);
  const versions = [...new Map(begun.filter(({ undo }) => !undo).map((one) => [one.number, one])).values()];
  const kept = new Set([
    ...all.slice(-KEPT_RELEASES),
    ...versions.slice(-KEPT_VERSIONS - 1),
    begun.at(-1),
    lastWorkingRelease(begun.slice(0, -1)),
  ]);
  return all.filter((one) => kept.has(one));
}

/** Lists the releases before the current one that have begun, oldest first. */
export const formerReleases = (table: Table, id: string): Release[] =>
  releasesOf(table, id)?.all.filter(hasBegun).slice(0, -1) ?? [];

/** Returns the last release that a command has asked for, even if it still waits or was undone. */
export const askedRelease = (all: readonly Release[]): Release | undefined =>
  all
    .filter(isAskedFor)
    .reduce<Release | undefined>((last, one) => (last && last.id > one.id ? last : one), undefined);
