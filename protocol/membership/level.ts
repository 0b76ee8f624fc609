/** The level of the mesh: the lowest that all members have. Features that every host must obey wait for their level (rule K6). */

import type { Failure } from '../contract/errors.ts';
import type { HostId } from '../identity.ts';
import { failure } from '../shared/errors.ts';
import { fewOf } from '../shared/few-of.ts';
import type { State } from '../state.ts';
import { hostBody, hostState, presentHosts, sortedNames } from './view.ts';

/**
 * The features that every host must obey, each with the level that brought it. A new feature takes a level above those of all
 * releases. `title` begins a sentence for users.
 */
const FEATURES = {
  /** rule C27 */
  orderedReleases: { level: 1, title: 'keeping the order of depends_on in updates' },
  encryption: { level: 2, title: 'encrypting the traffic between containers' },
  /** rule T8 */
  revocation: { level: 2, title: 'older hosts obey no revocation: putting a removed host out' },
  /** rules S3, T12 */
  confirmedWorkers: { level: 2, title: 'limiting the secrets and rollbacks of workers' },
  /** rule T10 */
  invites: { level: 2, title: 'enforcing the limits of invites' },
  /** rule F8 */
  fences: { level: 3, title: '`failover: fenced`' },
  /** rule F9 */
  jointStandbys: { level: 3, title: 'copying the volumes of a stack in one pause' },
  /** rule D19 */
  keptDatabases: { level: 3, title: 'waiting for a database in a volume without a name' },
  /** rule M5 */
  longPauses: { level: 4, title: '`max_pause`' },
  /** rule D26 */
  sharedFolders: { level: 4, title: 'a folder with `shared: true`' },
  /** rule C29 */
  requestWatch: { level: 5, title: 'failing a release by its requests' },
  /** rule C31 */
  agentChecks: { level: 5, title: '`check` under `x-shoal`' },
  /** rule C47 */
  labelMoves: { level: 5, title: 'moving replicas after a change of labels' },
  /** rule U9 */
  mutes: { level: 5, title: 'muting a trouble' },
  /** rule C50 */
  stops: { level: 6, title: 'stopping a service' },
  /** rule E12 */
  zones: { level: 7, title: 'a DNS zone' },
  /** rule E17 */
  access: { level: 8, title: 'an access rule' },
  /** rule E20 */
  proxyOptions: { level: 8, title: 'a proxy option' },
  /** rule A6 */
  users: { level: 9, title: "a user's wildcard under a DNS zone" },
  /** rule A9 */
  expiry: { level: 9, title: '`deploy --expires`' },
} satisfies Record<string, { level: number; title: string }>;
type Feature = keyof typeof FEATURES;

/** The level of this version. */
export const LEVEL = Math.max(...Object.values(FEATURES).map(({ level }) => level));

/** A line names at most this many hosts. */
const MOST_NAMED = 8;

/** Hosts of 0.1 and 0.2 write no level. */
export const levelOf = (state: State, host: HostId): number => hostBody(state, host)?.level ?? 0;

export const meshLevel = (state: State): number =>
  presentHosts(state).reduce(
    (lowest, host) => Math.min(lowest, levelOf(state, host)),
    state.facts.level ?? 0,
  );

export const obeys = (state: State, host: HostId, feature: Feature): boolean =>
  levelOf(state, host) >= FEATURES[feature].level;

/** Returns the members whose version does not know the feature. */
export const hostsWithout = (state: State, feature: Feature): HostId[] =>
  presentHosts(state).filter((host) => !obeys(state, host, feature));

export const allObey = (state: State, feature: Feature): boolean =>
  meshLevel(state) >= FEATURES[feature].level;

/** Returns null if all members obey the feature. Otherwise the refusal names the hosts to upgrade, and the command. */
export function refuseBelowLevel(state: State, feature: Feature): Failure | null {
  const older = hostsWithout(state, feature);
  if (older.length === 0) return null;
  const { title, level } = FEATURES[feature];
  const failed = older.filter((host) => hostState(state, host) === 'failed');
  const chosen = older.length > MOST_NAMED ? '--all' : sortedNames(state, older).join(' ');
  const first = failed.length > 0 ? `start or remove ${listOf(state, failed)} (failed), then ` : '';
  return failure(
    'NOT_ALLOWED',
    `${title} needs level ${level} on every host, and ${listOf(state, older)} ${older.length > 1 ? 'are' : 'is'} below it: ` +
      `${first}run \`shoal host upgrade ${chosen}\``,
  );
}

/** Returns one line for each of the features that the mesh's level is too low for. */
export const levelAdvice = (state: State, features = Object.keys(FEATURES) as Feature[]): string[] =>
  features.flatMap((feature) => refuseBelowLevel(state, feature)?.message ?? []);

const listOf = (state: State, hosts: HostId[]): string => fewOf(sortedNames(state, hosts), MOST_NAMED);
