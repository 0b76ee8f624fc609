/** Chooses the hosts that keep the standbys of a set of volumes (rules F2, F11). */

import type { StandbySettings } from '../../base/contract/standby.ts';
import { MAX_STANDBY_COPIES } from '../../base/formats/standby.ts';
import type { HostId } from '../../base/identity.ts';
import { hash32 } from '../../base/random.ts';
import type { State } from '../../base/state.ts';
import { isRebooting } from '../../membership/verdict/shutdown.ts';
import { confirmedSiteOf, hasSites, isSameSite } from '../../membership/verdict/sites.ts';
import { hostName, hostState, isDrained, liveHosts, presentHosts } from '../../membership/verdict/view.ts';
import { isOperator } from '../../model/objects/readers.ts';
import { standbysOf } from '../../model/volumes/standbys.ts';
import { emptyCandidate } from '../candidates/candidates.ts';
import { hostNeedsOf } from '../filters/feasible.ts';
import { whyInfeasible } from '../filters/index.ts';
import { whyCannotRunVolumeTasks } from '../placement/volume-users.ts';
import type { VolumeSet } from './sets.ts';

/**
 * A standby host that is away is not replaced at once, since a new one needs all data while a reboot is soon
 * over.
 */
const AWAY_MS = 60_000;
/** Most hosts whose reasons one line names. */
const MAX_REASONS = 3;

/** Returns why the tasks could never run on this host, or null. */
export function whyUnfitAsStandby(state: State, { users }: VolumeSet, host: HostId): string | null {
  const candidate = emptyCandidate(state, host);
  const services = users.map(({ service }) => service);
  const group = services.map((service) => hostNeedsOf(service, services));
  const [unreadable = null] = users.flatMap(({ service }) => candidate.filesMissing(service.id) ?? []);
  return whyInfeasible(candidate, group) ?? unreadable;
}

/**
 * Returns why the host is no good standby host at present, or null. `isStandbyHost`: it was chosen before.
 */
function whyNotNow(state: State, host: HostId, isStandbyHost: boolean): string | null {
  const { isShuttingDown, paused, engineUp, disk } = emptyCandidate(state, host);
  if (isDrained(state, host)) return 'drained';
  if (isStandbyHost && isRebooting(state, host)) return null;
  if (isShuttingDown) return 'shut down';
  if (paused && !isStandbyHost) return 'paused';
  if (disk?.isFull) return 'its disk is full';
  const isLive = liveHosts(state).includes(host);
  if (isLive && engineUp) return null;
  const { peers, engineGone, startedAt } = state.membership;
  const since = (isLive ? engineGone.get(host) : peers.get(host)?.stateSince) ?? startedAt;
  if (isStandbyHost && state.now - since < AWAY_MS) return null;
  return isLive ? 'its container engine does not answer' : hostState(state, host);
}

const othersThan = (state: State, primary: HostId): HostId[] =>
  presentHosts(state).filter((host) => host !== primary);

/**
 * Returns the standby hosts, sorted. `before`: the present ones, which stay unless a better host can replace
 * them. `ofStack`: those of the stack's other volumes on this primary.
 */
export function chooseStandbyHosts(
  state: State,
  set: VolumeSet,
  { copies, isAuto, isFenced }: StandbySettings,
  primary: HostId,
  before: readonly HostId[],
  ofStack: readonly HostId[] = [],
): HostId[] {
  const isFit = (host: HostId): boolean => whyUnfitAsStandby(state, set, host) === null;
  const isReady = (host: HostId): boolean => whyNotNow(state, host, before.includes(host)) === null;
  const canDecide = (host: HostId): boolean => !isAuto || isOperator(state, host);
  const others = othersThan(state, primary);
  const staying = before.filter((host) => others.includes(host) && isFit(host));
  const isApart = (host: HostId): boolean =>
    !isSameSite(state, primary, host) && confirmedSiteOf(state, primary) !== confirmedSiteOf(state, host);
  // If a cut leaves neither side a majority, a fenced primary runs on only while it reaches its standby hosts
  // (rule F8).
  const staysNear = isFenced === true && 2 * others.filter(isApart).length === others.length + 1;
  const isAtBestSite = (host: HostId): boolean => (staysNear ? !isApart(host) : isApart(host));
  const hasRoom = (host: HostId): boolean => whyCannotRunVolumeTasks(state, host, set.users) === null;
  const areGood = staying.length === copies && staying.every((host) => isReady(host) && canDecide(host));
  if (areGood && (!hasSites(state) || staying.some(isAtBestSite))) return staying;
  const able = others.filter((host) => staying.includes(host) || (isReady(host) && isFit(host)));
  if (able.length <= copies) return able;
  const [first = ''] = set.volumes;
  const holders = standbysOf(state, first).map(({ host }) => host);
  const isWellPlaced = (host: HostId): boolean =>
    isAtBestSite(host) && (before.includes(host) || hasRoom(host));
  const wishes = [
    isReady,
    canDecide,
    (host: HostId) => before.includes(host),
    (host: HostId) => hasSites(state) && hasCurrentCopy(state, set, host),
    (host: HostId) => before.includes(host) && holders.includes(host),
    isWellPlaced,
    (host: HostId) => holders.includes(host),
    hasRoom,
    (host: HostId) => ofStack.includes(host),
  ];
  // Each wish outweighs all later ones, and the hash spreads the sets over equal hosts.
  const weigh = (host: HostId): number =>
    wishes.reduce((sum, wish) => 2 * sum + Number(wish(host)), 0) + hash32(`${first}^${host}`) / 2 ** 32;
  const ranked = able.map((host) => ({ host, weight: weigh(host) })).sort((a, b) => b.weight - a.weight);
  const hosts = ranked.map(({ host }) => host);
  const best = hosts.slice(0, copies);
  const better = hosts.find((host) => isWellPlaced(host) && isReady(host) && canDecide(host));
  if (better === undefined || best.some(isAtBestSite)) return best.sort();
  // The first sync to another site may take hours, so the present standby hosts go on until it is done.
  return [...best.slice(0, MAX_STANDBY_COPIES - 1), better].sort();
}

const hasCurrentCopy = (state: State, { volumes }: VolumeSet, host: HostId): boolean =>
  volumes.every((volume) =>
    standbysOf(state, volume).some((copy) => copy.host === host && copy.isCurrent && !copy.fault),
  );

/** Says why there are fewer standby hosts than copies. Null: there are enough. */
export function whyTooFewStandbys(
  state: State,
  set: VolumeSet,
  { copies }: StandbySettings,
  primary: HostId,
  standbyHosts: readonly HostId[],
): string | null {
  if (standbyHosts.length >= copies) return null;
  const reasons = othersThan(state, primary)
    .filter((host) => !standbyHosts.includes(host))
    .flatMap((host) => {
      const why = whyUnfitAsStandby(state, set, host) ?? whyNotNow(state, host, false);
      return why === null ? [] : `${hostName(state, host)}: ${why}`;
    })
    .slice(0, MAX_REASONS);
  const what =
    standbyHosts.length === 0
      ? 'no host can keep a standby'
      : `only ${standbyHosts.length} of ${copies} standby copies could be placed on a host`;
  return `${what}: ${reasons.join('; ') || 'add a host to the mesh'}`;
}
