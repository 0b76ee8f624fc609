/**
 * Compares the releases of the members. Each release adds one level, and mixes only with the release before
 * it (rule K6).
 */

import type { Failure } from '../../base/contract/errors.ts';
import { failure } from '../../base/failures/errors.ts';
import { PREVIOUS_SHOAL_RELEASE } from '../../base/formats/releases.ts';
import type { HostId } from '../../base/identity.ts';
import type { State } from '../../base/state.ts';
import { shortList } from '../../base/text/few-of.ts';
import { hostArgument, hostBody, hostState, presentHosts, sortedNames } from './view.ts';

/**
 * The level that this host writes into its record. Feature gates never compare with it, since the next
 * release would close them again.
 */
export const RELEASE_LEVEL = 13;

/** The release that has brought a feature. */
interface Since {
  release: string;
  level: number;
}

export const SINCE_0_8: Since = { release: '0.8', level: 13 };

/** A line names at most this many hosts. */
const MAX_NAMED = 8;

export const TOO_OLD_RISK_MESSAGE =
  'may ignore access rules (before 0.4 also fencing, revocations and the limits of invites)';

/** Hosts of 0.1 and 0.2 write no level. */
export const releaseLevelOf = (state: State, host: HostId): number => hostBody(state, host)?.level ?? 0;

const ownLevel = (state: State): number => state.facts.level ?? 0;

export const meshLevel = (state: State): number =>
  presentHosts(state).reduce(
    (lowest, host) => Math.min(lowest, releaseLevelOf(state, host)),
    ownLevel(state),
  );

/** True if the host runs a release before the previous one. */
export const isTooOld = (state: State, host: HostId): boolean =>
  host !== state.self && releaseLevelOf(state, host) < ownLevel(state) - 1;

/** Lists the members that are too old. A failed host counts, since it may only be cut off. */
export const tooOldHosts = (state: State): HostId[] =>
  presentHosts(state).filter((host) => isTooOld(state, host));

export const hasTooOldHost = (state: State): boolean => tooOldHosts(state).length > 0;

/** True if some member is too old from the point of view of `host`, so that `host` reports it. */
export const hostSeesTooOldMember = (state: State, host: HostId): boolean =>
  meshLevel(state) < releaseLevelOf(state, host) - 1;

/**
 * Returns null unless a member is too old. `what` begins the sentence, such as `services cannot be changed`.
 */
export function refuseWhileTooOld(state: State, what: string): Failure | null {
  const hosts = tooOldHosts(state);
  if (hosts.length === 0) return null;
  return failure('NOT_ALLOWED', `${what} while ${tooOldText(state, hosts)}: ${upgradeAdvice(state, hosts)}`);
}

/** Returns one warning if any of these hosts is too old. */
export function tooOldHostWarnings(state: State, hosts = tooOldHosts(state)): string[] {
  if (hosts.length === 0) return [];
  return [`${tooOldText(state, hosts)}, and ${TOO_OLD_RISK_MESSAGE}: ${upgradeAdvice(state, hosts)}`];
}

/**
 * Refuses a feature that every host must obey, until all members have its release. `feature` begins the
 * sentence.
 */
export function refuseUntilUpgraded(state: State, since: Since, feature: string): Failure | null {
  const hosts = presentHosts(state).filter((host) => releaseLevelOf(state, host) < since.level);
  if (hosts.length === 0) return null;
  return failure(
    'NOT_ALLOWED',
    `${feature} needs shoal ${since.release} on every host: ${upgradeAdvice(state, hosts)}`,
  );
}

function tooOldText(state: State, hosts: HostId[]): string {
  const verb = hosts.length > 1 ? 'run' : 'runs';
  return `${listOf(state, hosts)} ${verb} a version before ${PREVIOUS_SHOAL_RELEASE}`;
}

function upgradeAdvice(state: State, hosts: HostId[]): string {
  const failed = hosts.filter((host) => hostState(state, host) === 'failed');
  const first = failed.length > 0 ? `start or remove ${listOf(state, failed)} (failed), then ` : '';
  const words = hosts.map((host) => hostArgument(state, host)).sort();
  const chosen = hosts.length > MAX_NAMED ? '--all' : words.join(' ');
  return `${first}run \`shoal host upgrade ${chosen}\``;
}

const listOf = (state: State, hosts: HostId[]): string => shortList(sortedNames(state, hosts), MAX_NAMED);
