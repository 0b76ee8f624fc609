/** Finds the release that an undo, a fallback and a plain rollback lead to (rule C76). */

import type { ServiceSpec } from '../../../base/contract/spec.ts';
import { generationFloor } from '../../../rows/records/rollout.ts';
import type { Table } from '../../../rows/records/table.ts';
import type { Service } from '../read.ts';
import type { ServiceReleases } from './list.ts';
import type { Release } from './record.ts';
import { hasBegun, isOpen } from './record.ts';
import { isOnlyForceUpdate, isSameSetup } from './setup.ts';
import { isSameVersion, versionsOf } from './versions.ts';

/**
 * Returns the last of these releases that worked. It never skips one that may have written data, since
 * earlier ones may be unable to read that data.
 */
export const lastWorkingRelease = (releases: readonly Release[]): Release | undefined =>
  releases.findLast((one) => hasBegun(one) && (!one.isUnproven || one.hasData));

/**
 * Returns the release that takes the place of this one if it fails. One that still waits has replaced
 * nothing.
 */
export function wayBack(all: readonly Release[], release: Release): Release | undefined {
  const at = all.findIndex(({ id }) => id === release.id);
  const earlier = all.slice(0, at).filter((one) => !one.deploy || one.id < release.id);
  return hasBegun(release) ? lastWorkingRelease(earlier) : earlier.findLast(hasBegun);
}

/**
 * Returns the way back while its containers differ from the wanted ones, and no update has completed since.
 */
export function fallbackOf(table: Table, id: string, { all, current }: ServiceReleases): Release | undefined {
  const release = wayBack(all, current);
  const generation = release?.generations.at(-1);
  if (!release || !generation || generation < generationFloor(table, id)) return undefined;
  return isOnlyForceUpdate(release, current) || current.generations.includes(generation)
    ? undefined
    : release;
}

/**
 * Returns the version that a plain rollback leads to. After an undo that is the present one. A second
 * rollback undoes the first, even if the first has left a failed version.
 */
export function rollbackTarget({ releases, back }: Service): Release | undefined {
  const versions = versionsOf(releases);
  const present = versions.pop()!;
  if (back) return present;
  const { deploy, undo } = present;
  const isSecond = deploy
    ? deploy.kind === 'rollback'
    : !undo && versions.some((one) => isSameSetup(one, present) && one.updateFailure === undefined);
  const others = versions.filter((one) => !isSameVersion(one, present));
  return (isSecond ? undefined : lastWorkingRelease(others)) ?? others.at(-1);
}

/**
 * Lists the specifications that a service may get without another command: the release that waits, and while
 * its deploy is open the host ports of its way back. Their ports and domains count as taken (rule C52).
 */
export function upcomingSpecs({ spec, next, releases }: Service): ServiceSpec[] {
  const open = releases.find((one) => isOpen(one) && !one.undo && !one.isNew);
  const Ports = (open && wayBack(releases, open)?.hostPorts) ?? [];
  return [
    ...(next?.spec ? [next.spec] : []),
    ...(Ports.length > 0 ? [{ ...spec, EndpointSpec: { Ports: [...Ports] } }] : []),
  ];
}
