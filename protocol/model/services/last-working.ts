/** Finds the versions that a failed update and a plain rollback lead to (rule C76). */

import type { State } from '../../base/state.ts';
import { generationFloor } from '../../rows/records/rollout.ts';
import type { Table } from '../../rows/records/table.ts';
import type { ContainerSetup } from './changes.ts';
import {
  containerSetup,
  equivalentGenerations,
  formerVersions,
  isOnlyForceUpdate,
  isSameSetup,
  lastWorkingVersion,
  type ServiceVersion,
  versionBeforeLastChange,
} from './history.ts';

/** Returns the last version that worked, unless that is the wanted one. */
export function fallbackVersionOf(table: Table, id: string): ServiceVersion | undefined {
  const version = lastWorkingVersion(formerVersions(table, id));
  const generation = version?.generations.at(-1);
  if (!version || !generation || generation < generationFloor(table, id)) return undefined;
  const wanted = containerSetup(table, id);
  const isWanted =
    !wanted || isOnlyForceUpdate(version, wanted) || equivalentGenerations(table, id).includes(generation);
  return isWanted ? undefined : version;
}

/**
 * Goes back from this version, skipping versions whose own update has failed, but never further than the last
 * one that worked.
 */
export function skipFailedVersions(table: Table, id: string, from: ServiceVersion): ServiceVersion {
  if (from.updateFailure === undefined) return from;
  const versions = formerVersions(table, id).filter(({ number }) => number <= from.number);
  const working = lastWorkingVersion(versions);
  return versions.findLast((one) => one === working || one.updateFailure === undefined) ?? from;
}

const withoutSecrets = ({ task, hostPorts }: ContainerSetup): ContainerSetup => ({
  task: { ...task, ContainerSpec: { ...task.ContainerSpec, Secrets: [] } },
  hostPorts,
});

const isSameButForSecrets = (a: ContainerSetup, b: ContainerSetup): boolean =>
  isSameSetup(withoutSecrets(a), withoutSecrets(b));

/**
 * Returns the version that a plain rollback leads to. A second rollback undoes the first, even if the first
 * has left a failed version.
 */
export function rollbackTarget(
  state: State,
  { id, back }: { id: string; back: unknown },
): ServiceVersion | undefined {
  const before = versionBeforeLastChange(state, id);
  if (!before) return undefined;
  const alike = equivalentGenerations(state.table, id);
  const wanted = containerSetup(state.table, id);
  // A rollback keeps the present value of an external secret, so it may differ in that from the version that
  // it returned to.
  const isAgain = (version: ServiceVersion): boolean =>
    version.generations.some((one) => alike.includes(one)) ||
    (wanted !== null && isSameButForSecrets(version, wanted) && !isSameButForSecrets(before, wanted));
  const again = formerVersions(state.table, id).find(isAgain);
  const isSecond = !back && again !== undefined && again.updateFailure === undefined;
  return isSecond ? before : skipFailedVersions(state.table, id, before);
}
