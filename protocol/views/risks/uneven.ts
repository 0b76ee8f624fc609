/** Finds the services whose replicas could be spread better, and says why they are not (rule C65). */

import { candidatesOf, placementRequest, singleTaskRequest } from '../../auction/candidates/candidates.ts';
import { replicasOn, spreadZoneOf } from '../../auction/candidates/spread.ts';
import type { Candidate, TaskRequest } from '../../auction/filters/filter.ts';
import { filterRefusal } from '../../auction/filters/index.ts';
import { whyNoRebalanceTo } from '../../auction/placement/balance.ts';
import { isRebalanceHost } from '../../auction/placement/newcomers.ts';
import {
  bestCandidate,
  decidingCriterion,
  rankMeasures,
  SPREAD_CRITERIA,
} from '../../auction/placement/rank.ts';
import { preferredSite } from '../../auction/placement/stack-site.ts';
import type { State } from '../../base/state.ts';
import { shoalCommand } from '../../base/text/shell-word.ts';
import { hostName } from '../../membership/verdict/view.ts';
import { colocationLeader } from '../../model/services/groups.ts';
import { hasJobMode, type Service } from '../../model/services/read.ts';
import { inheritedAnonymousVolumes } from '../../model/volumes/inherited.ts';
import {
  foldersReadBy,
  isSharedByAllTasks,
  slotVolumes,
  volumeSources,
} from '../../model/volumes/of-slot.ts';
import { isBeingPlaced, mayRebalanceForSpread, whyNoAutoMove } from '../../reconcile/containers/movable.ts';

/** A move that would spread a service better. */
interface Move {
  service: Service;
  item: TaskRequest;
  from: Candidate;
  to: Candidate;
}

/** A host that any other filter refuses is not meant to run the task. */
const OBSTACLES = ['added-replica', 'data', 'disk', 'pause', 'ports', 'room'];

/** Replicas that share local data, or follow another service, have no choice of hosts. */
const isMeantToSpread = (state: State, service: Service): boolean =>
  service.slots.length > 1 &&
  !hasJobMode(service.spec) &&
  !volumeSources(service.spec).some((source) => isSharedByAllTasks(state, source)) &&
  foldersReadBy(state, service).length === 0 &&
  service.slots.every((slot) => colocationLeader(state, slot) === slot);

function missingMove(state: State, service: Service, all: readonly Candidate[]): Move | undefined {
  const site = preferredSite(state, service);
  const hosts = all
    .filter((host) => site === null || host.site === site)
    .sort((a, b) => replicasOn(b, service.id) - replicasOn(a, service.id));
  const { spreadOver } = singleTaskRequest(service, '');
  // The fullest host of each zone stands for the others.
  for (const [from] of Map.groupBy(hosts, (host) => spreadZoneOf(host, spreadOver)).values()) {
    const slot = service.slots.findLast((one) => from?.replicas.get(service.id)?.has(one));
    if (!from || !slot) continue;
    const item = placementRequest(state, service, slot);
    const measures = rankMeasures(item, hosts, SPREAD_CRITERIA);
    const better = hosts
      .filter((host) => decidingCriterion(measures, host, from).lead > 0)
      .filter((host) => filterRefusal(host, item, ...OBSTACLES) === null);
    const able = better.filter((host) => obstacleOn(host, item) === null);
    const to = bestCandidate(able.length > 0 ? able : better, item, hosts);
    if (to) return { service, item, from, to };
  }
  return undefined;
}

/** Returns why the host could not take the task even with its data. */
const obstacleOn = (host: Candidate, item: TaskRequest): string | null =>
  whyNoRebalanceTo({ ...host, dataElsewhere: () => null }, item);

function missingMoves(state: State, services: readonly Service[]): Move[] {
  const spreading = services.filter((one) => isMeantToSpread(state, one) && !isBeingPlaced(state, one));
  const hosts = spreading.length > 0 ? candidatesOf(state) : [];
  return spreading.flatMap((service) => missingMove(state, service, hosts) ?? []);
}

function adviceFor(state: State, { service, item, from, to }: Move): { reason: string; fix: string } {
  const target = hostName(state, to.host);
  const fix = shoalCommand('update', '--force', service.name);
  const obstacle = obstacleOn(to, item);
  if (obstacle !== null)
    return {
      reason: `${target} cannot take one (${obstacle})`,
      fix: `solve that on ${target}, or add a host`,
    };
  const [volume] = slotVolumes(state, service, item.slot);
  const withData = 'its replicas stay with their data';
  if (volume) return { reason: withData, fix: shoalCommand('volume', 'move', volume.name, '--to', target) };
  const [untouched] = inheritedAnonymousVolumes(state, item.slot);
  if (untouched)
    return { reason: withData, fix: `if ${untouched.path} holds no data, add \`tmpfs: ${untouched.path}\`` };
  const unmovable = whyNoAutoMove(state, service);
  if (unmovable !== null) return { reason: unmovable, fix };
  if (!mayRebalanceForSpread(state, service))
    return { reason: 'its replicas were placed before the upgrade', fix };
  const exempt = [from, to].find(({ host }) => !isRebalanceHost(state, host));
  if (exempt) return { reason: `${hostName(state, exempt.host)} takes no part in rebalancing`, fix };
  return {
    reason: 'a move waits until tasks and hosts have been stable for a while',
    fix: `wait, or run \`${fix}\``,
  };
}

/** One line has room to explain only the first service. */
function firstMove(state: State, [name]: string[]): Move | undefined {
  const named = [...state.services.values()].filter((service) => service.name === name);
  return missingMoves(state, named)[0];
}

export const unevenSpreadRisk = {
  subjects: (state: State, services: readonly Service[]): string[] =>
    missingMoves(state, services).map(({ service }) => service.name),
  text(listed: string, state: State, names: string[]): string {
    const summary = `the replicas of ${listed} are spread unevenly`;
    const move = firstMove(state, names);
    if (!move) return summary;
    const { service, from, to } = move;
    const shares = [from, to].map((one) => `${replicasOn(one, service.id)} on ${hostName(state, one.host)}`);
    return `${summary}: ${service.name} has ${shares.join(' and ')}, and ${adviceFor(state, move).reason}`;
  },
  fix(names: string[], state: State): string {
    const move = firstMove(state, names);
    return move ? adviceFor(state, move).fix : 'shoal update --force SERVICE';
  },
};
