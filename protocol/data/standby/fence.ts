/** Freezes the tasks of a volume with `failover: fenced` while this host has no lease on it (rule F8). A read-only host does that too. */
import type { ObservedContainer } from '../../engine.ts';
import { happened } from '../../events.ts';
import type { HostId } from '../../identity.ts';
import { hasTooOldHost } from '../../membership/level.ts';
import { hostName, hostState, hostWord, presentHosts } from '../../membership/view.ts';
import { isOperator } from '../../objects/readers.ts';
import type { StandbyPlan } from '../../records/standby.ts';
import { slotService, splitClaimId } from '../../slot.ts';
import { emit, type State } from '../../state.ts';
import { homeOf, homeSince, isSuperseded } from '../volumes/home.ts';
import { latestHome } from '../volumes/home-row.ts';
import { volumesOf } from '../volumes/of-slot.ts';
import { planOf, standbyRow } from '../volumes/standbys.ts';
import { mustInstall } from '../volumes/takeover.ts';
import { askForLeases, hasLease, heirsOf, mayGoOn } from './lease.ts';
import { setOf } from './sets.ts';
import { volumesWithRows } from './write.ts';

/** A freeze is ordered again after this time, since somebody may have run `docker unpause`. */
const AGAIN_MS = 5_000;

const ownFence = (state: State, volume: string) => standbyRow(state, volume, state.self)?.plan?.fence;

/**
 * Returns the hosts that have or get a standby, and could find a majority without this host. A host that is too old grants no
 * lease, so beside one there is no heir, and nothing freezes (rule K6).
 */
function possibleHeirs(state: State, volume: string): HostId[] {
  const hosts = presentHosts(state);
  if (hosts.length < 3 || hasTooOldHost(state)) return [];
  return hosts.filter((host) => {
    const { held = null, accepts = null } = standbyRow(state, volume, host) ?? {};
    return host !== state.self && (held ?? accepts) !== null && isOperator(state, host);
  });
}

/**
 * Returns the fences for the plans of volumes that are copied together. A fence changes only under a lease, so that no change freezes or thaws
 * anything. An operator who chooses this host changes the row of a home, which ends the fences until there is a lease again.
 */
export function fencesFor(
  state: State,
  volumes: readonly string[],
  isWanted: boolean,
): StandbyPlan['fence'][] {
  const isChosen = volumes.some(
    (one) => (ownFence(state, one)?.home ?? homeSince(state, one)) !== homeSince(state, one),
  );
  return volumes.map((volume) => {
    if (!isChosen && !hasLease(state, volume)) return ownFence(state, volume);
    if (!isWanted) return undefined;
    const possible = possibleHeirs(state, volume);
    const heirs = hasLease(state, volume, possible) ? possible : isChosen ? [] : heirsOf(state, volume);
    return { heirs, home: homeSince(state, volume) };
  });
}

function volumesIn(state: State, { claim }: ObservedContainer): string[] {
  const { slot } = splitClaimId(claim);
  const service = state.services.get(slotService(slot));
  return service ? volumesOf(state, service, slot).map(({ name }) => name) : [];
}

const isGivenUp = (state: State, volume: string): boolean =>
  isSuperseded(state, volume, state.self) && setOf(state, volume).settings?.isFenced === true;

/** The engine keeps the fence through a restart of the agent, as a paused container. */
export const isFrozen = (state: State, container: ObservedContainer): boolean =>
  state.standbys.leases.frozen.has(container.name) ||
  (container.isPaused === true &&
    volumesIn(state, container).some((volume) => ownFence(state, volume) || isGivenUp(state, volume)));

/** Returns why the tasks with these volumes must not run, or null. */
export function whyNoLease(state: State, volumes: readonly string[]): string | null {
  const volume = volumes.find((one) => !hasLease(state, one));
  if (volume === undefined) return null;
  const heirs = heirsOf(state, volume).map((host) => hostName(state, host));
  const use = `\`shoal volume use ${volume} ${hostWord(state, state.self)}\``;
  return `${hostName(state, state.self)} has no lease on ${volume}, since it reaches neither a majority nor ${heirs.join(' and ')}, which may take over: if the others are off, ${use} lets it go on`;
}

export const whyFrozen = (state: State, container: ObservedContainer): string =>
  `is frozen: ${whyNoLease(state, volumesIn(state, container)) ?? 'another host has taken its data over'}`;

/** Warns an operator who chooses the owner of a fenced volume while other hosts could take over. */
export function choiceWarning(state: State, volume: string, host: HostId): string[] {
  const away = planOf(state, volume)?.fence?.heirs.filter((one) => hostState(state, one) !== 'alive') ?? [];
  if (homeOf(state, volume) !== host || away.length === 0) return [];
  const [here, there] = [hostName(state, host), away.map((one) => hostName(state, one)).join(' or ')];
  return [
    `${here} now runs the tasks without a lease. If ${there} is only cut off and takes over, both write, and the writes on ${here} are set aside when the hosts meet`,
  ];
}

function ask(state: State): void {
  const owned = new Map<string, HostId[]>();
  const wanted: string[] = [];
  for (const volume of volumesWithRows(state)) {
    const isOrphan =
      planOf(state, volume)?.fence?.heirs.includes(state.self) &&
      hostState(state, homeOf(state, volume) ?? state.self) === 'failed';
    if (isOrphan || (mustInstall(state, volume) && latestHome(state.table, volume)?.awaitsLease))
      wanted.push(volume);
    else if (ownFence(state, volume))
      owned.set(volume, [...heirsOf(state, volume), ...possibleHeirs(state, volume)]);
  }
  askForLeases(state, owned, wanted);
}

/** Asks for leases, and freezes and thaws containers. Returns those that have changed. Call this at each look. */
export function keepFences(state: State): ObservedContainer[] {
  const { local, standbys, table } = state;
  const { frozen, ranUntil } = standbys.leases;
  if (!table.kinds.get('standby')?.size) return [];
  ask(state);
  for (const name of local.hasInventory ? frozen.keys() : [])
    if (local.containers.get(name)?.state !== 'running') frozen.delete(name);
  return [...local.containers.values()].filter((container) => {
    if (container.state !== 'running') return false;
    const { name } = container;
    const volumes = volumesIn(state, container);
    const wasFrozen = isFrozen(state, container);
    // A frozen task whose service was removed has no volumes any more, and is killed as it is.
    const mayRun = wasFrozen
      ? volumes.length > 0 &&
        volumes.every((one) => homeOf(state, one) === state.self && hasLease(state, one))
      : volumes.every((one) => mayGoOn(state, one) && !isGivenUp(state, one));
    for (const volume of volumes)
      if (!wasFrozen && (!mayRun || isSuperseded(state, volume, state.self)))
        ranUntil.set(volume, state.wall);
      else if (mayRun) ranUntil.delete(volume);
    const isDue =
      local.engine !== null && state.now - (frozen.get(name) ?? Number.NEGATIVE_INFINITY) >= AGAIN_MS;
    if (mayRun ? !wasFrozen : frozen.has(name) && !isDue) return false;
    if (mayRun) frozen.delete(name);
    else frozen.set(name, state.now);
    // Docker calls each paused container unhealthy, and its task would be replaced at the thaw.
    if (container.isPaused && container.health === 'unhealthy') container.health = 'healthy';
    delete container.isPaused;
    emit(state, { kind: 'engine', op: { op: 'fence', name, isFrozen: !mayRun } });
    if (wasFrozen === mayRun)
      happened(state, { kind: mayRun ? 'volume.thawed' : 'volume.frozen', detail: volumes.join(', ') });
    return true;
  });
}
