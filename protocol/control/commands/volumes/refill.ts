/**
 * Decides which volumes of a backup are filled, and on which hosts. Data that exists is never overwritten
 * (rule G7).
 */

import { emptyCandidate } from '../../../auction/candidates/candidates.ts';
import {
  allowedRestoreHosts,
  chooseRestoreHost,
  feasibleRestoreHosts,
} from '../../../auction/placement/lost-data.ts';
import type { AnonymousVolumeInBackup, RestoreScope } from '../../../base/contract/backup.ts';
import type { Failure } from '../../../base/contract/errors.ts';
import type { DeployResult } from '../../../base/contract/results.ts';
import type { ServiceSpec } from '../../../base/contract/spec.ts';
import { failure } from '../../../base/failures/errors.ts';
import { isBindPath, isPathWithin } from '../../../base/formats/folder.ts';
import type { HostId } from '../../../base/identity.ts';
import type { State } from '../../../base/state.ts';
import { shoalCommand } from '../../../base/text/shell-word.ts';
import { isLostHost } from '../../../membership/verdict/lost.ts';
import { hostName, liveHosts } from '../../../membership/verdict/view.ts';
import { parseConstraint, unmetConstraint } from '../../../model/services/constraints/parse.ts';
import { isFailure } from '../../../model/services/find.ts';
import { findColocationGroups } from '../../../model/services/groups.ts';
import { readService } from '../../../model/services/read.ts';
import { beginCommandWrites } from '../../../model/services/write.ts';
import { assignAnonymousVolume } from '../../../model/volumes/anonymous-restore.ts';
import { refuseHandover } from '../../../model/volumes/handover.ts';
import { copyHostsOf, volumeExists, volumeHome, writeHome } from '../../../model/volumes/home.ts';
import { isOnEachHost } from '../../../model/volumes/known.ts';
import { isLostHomeMarker, lostHostName } from '../../../model/volumes/lost.ts';
import { servicesUsingVolume } from '../../../model/volumes/of-slot.ts';
import { failoverAdvice } from '../../../model/volumes/standbys.ts';
import { rateByCompanions } from '../../../views/backups/companions.ts';
import { copyState } from '../copy-state.ts';
import { executeCommand } from '../execute.ts';
import { labelHost } from '../hosts/host-settings.ts';
import { markVolumeLost } from './restore.ts';

export interface BackedUpVolume {
  name: string;
  /** name of the host that had it, or of that host's successor */
  hostName: string;
  isShared?: boolean;
  anonymous?: AnonymousVolumeInBackup | undefined;
}

/** The hosts' answers just before a restore. */
export interface RestoreFindings {
  /** hosts on which the volume has data, by its name */
  filled: Record<string, HostId[]>;
  /** hosts that have answered */
  heard: HostId[];
  /** for each volume, the answering hosts that can read its backup */
  able: Record<string, HostId[]>;
  lacks?: State['foundLacks'];
}

/**
 * `former`: the lost host whose copy is given up. `isSeen` is false if the host does not answer. `isUnknown`:
 * the mesh has no record of these files. `choose`: only hosts that have other files suit, so a person must
 * choose between those files and the backup.
 */
export type RestoreDecision =
  | { action: 'fill'; host: HostId; former?: HostId }
  | { action: 'keep'; host: HostId; isSeen: boolean; isUnknown?: boolean }
  | { action: 'choose'; hosts: HostId[] }
  | { action: 'refuse'; why: string };

/** The labels that the restore of a whole mesh gives a host before any volume. */
export interface RestoredHostLabels {
  host: HostId;
  set: Record<string, string>;
}

/**
 * Plans on a copy of the state, which has the services of `specs` too. Returns one decision for each volume.
 * With `labels`, each service needs a host too.
 */
export function planVolumeRestore(
  state: State,
  specs: ServiceSpec[],
  volumes: readonly BackedUpVolume[],
  findings: RestoreFindings,
  labels?: readonly RestoredHostLabels[],
  scope?: RestoreScope,
): RestoreDecision[] | Failure {
  const after = copyState(state);
  after.foundLacks = findings.lacks;
  beginCommandWrites(after);
  for (const { host, set } of labels ?? []) labelHost(after, host, set, []);
  const plan = volumes.map((volume) => presentOf(state, volume.name, volumes, findings));
  for (const [at, { name: volume, hostName: former, isShared, anonymous }] of volumes.entries()) {
    markVolumeLost(after, { command: 'loseVolume', volume, hostName: former, isShared });
    if (anonymous) assignAnonymousVolume(after, volume, anonymous);
    const present = plan[at];
    if (present && 'host' in present) writeHome(after, volume, present.host, true);
  }
  const refusal = addServices(after, specs, scope) ?? (labels && refuseUnplaced(after, specs));
  if (refusal) return refusal;
  const everywhere = volumes.find(({ name }) => isOnEachHost(after, name))?.name;
  if (everywhere !== undefined)
    return failure(
      'BAD_REQUEST',
      `each host has its own ${everywhere} now: restore it under another name, with \`${shoalCommand('volume', 'restore', everywhere, '--at', 'latest', '--as', 'NAME')}\``,
    );
  const choices = (at: number): number => feasibleRestoreHosts(after, volumes[at]!.name).length;
  // The volume with the fewest hosts comes first. Otherwise two volumes that a third ties together could get
  // different hosts.
  for (let open = openOf(plan); open.length > 0; open = openOf(plan)) {
    const [at = 0] = open.toSorted((a, b) => choices(a) - choices(b));
    plan[at] = place(state, after, volumes[at]!.name, neighboursOf(volumes[at]!, volumes), findings);
  }
  return plan as RestoreDecision[];
}

const replicaOf = ({ name }: BackedUpVolume): string | undefined => /\.\d+$/.exec(name)?.[0];

/** The volumes of other replicas do not count, so that replicas spread. */
const neighboursOf = (volume: BackedUpVolume, all: readonly BackedUpVolume[]): string[] =>
  all
    .filter((one) => one.hostName === volume.hostName && replicaOf(one) === replicaOf(volume))
    .map(({ name }) => name);

const openOf = (plan: readonly (RestoreDecision | null)[]): number[] =>
  [...plan.keys()].filter((at) => !plan[at]);

function addServices(after: State, services: ServiceSpec[], scope?: RestoreScope): Failure | null {
  if (services.length === 0) return null;
  const command = { command: 'deploy', stack: null, services, exact: true, scope } as const;
  const results = executeCommand(after, command) as DeployResult[] | Failure;
  if (isFailure(results)) return results;
  for (const service of results.flatMap(({ id }) => readService(after.table, id) ?? []))
    after.services.set(service.id, service);
  after.groups = findColocationGroups(after.services);
  return null;
}

function homeWithData(state: State, volume: string): HostId | null {
  const home = volumeExists(state, volume) ? volumeHome(state, volume) : null;
  return home === null || isLostHomeMarker(home) ? null : home;
}

/**
 * True if the mesh knows this copy. An interrupted restore has recorded its copy, and the restore of an outer
 * bind mount has also brought the files of the inner ones.
 */
const isRecorded = (
  state: State,
  volume: string,
  host: HostId,
  restored: readonly BackedUpVolume[],
): boolean =>
  restored
    .map(({ name }) => name)
    .filter((name) => name === volume || (isBindPath(name) && isPathWithin(volume, name)))
    .some((name) => volumeHome(state, name) === host || copyHostsOf(state, name).includes(host));

/**
 * Decides for a volume whose data the mesh still has. Returns null if there is no such data, so that the
 * volume needs a host.
 */
function presentOf(
  state: State,
  volume: string,
  restored: readonly BackedUpVolume[],
  { filled, heard }: RestoreFindings,
): RestoreDecision | null {
  const home = homeWithData(state, volume);
  const [first, ...others] = filled[volume] ?? [];
  if (home !== null) {
    const [isLost, isSeen] = [isLostHost(state, home), heard.includes(home)];
    if (!isLost && (!isSeen || filled[volume]?.includes(home))) return { action: 'keep', host: home, isSeen };
    const unsafe = refuseHandover(state, volume, isLost ? state.self : home);
    if (unsafe !== null) return { action: 'refuse', why: unsafe.message };
    const advice = failoverAdvice(state, volume);
    if (advice !== null)
      return {
        action: 'refuse',
        why: `${volume} may not need to be restored: ${advice}. To restore the backup anyway, run \`${shoalCommand('volume', 'restore', volume, '--at', 'latest', '--host', 'HOST')}\``,
      };
    return isLost ? null : { action: 'fill', host: home };
  }
  if (first === undefined) return null;
  if (others.length === 0)
    return {
      action: 'keep',
      host: first,
      isSeen: true,
      isUnknown: !isRecorded(state, volume, first, restored),
    };
  const names = [first, ...others].map((host) => hostName(state, host)).sort();
  const why = `${volume} has data on each of ${names.join(', ')}: choose one with \`${shoalCommand('volume', 'use', volume, 'HOST')}\``;
  return { action: 'refuse', why };
}

const NEW_HOSTS = 'add or label one, or let a new host take the place of an old one with --host OLD=NEW';

function isOnNameOrLabel(constraint: string): boolean {
  const parsed = parseConstraint(constraint);
  return !('why' in parsed) && !parsed.isDerived && /^node\.(hostname$|labels\.)/.test(parsed.subject);
}

function refuseUnplaced(state: State, specs: readonly ServiceSpec[]): Failure | null {
  const hosts = liveHosts(state).map((host) => emptyCandidate(state, host));
  for (const { Name, TaskTemplate } of specs) {
    const constraints = (TaskTemplate.Placement?.Constraints ?? []).filter(isOnNameOrLabel);
    if (hosts.every((host) => unmetConstraint(host, constraints) !== null))
      return failure(
        'BAD_REQUEST',
        `${Name} needs a host that meets ${constraints.join(', ')}: ${NEW_HOSTS}`,
      );
  }
  return null;
}

/**
 * `neighbours`: the volumes that lay on one host with this one. They stay together unless constraints part
 * them (rule D35).
 */
function place(
  state: State,
  after: State,
  volume: string,
  neighbours: readonly string[],
  { filled, able }: RestoreFindings,
): RestoreDecision {
  const canTake = (name: string, host: HostId): boolean =>
    able[name]?.includes(host) === true && !filled[name]?.includes(host);
  const hasNeighbour = (host: HostId): boolean => neighbours.some((name) => volumeHome(after, name) === host);
  const suitsAll = (host: HostId): boolean =>
    neighbours.every((name) => feasibleRestoreHosts(after, name, (one) => canTake(name, one)).includes(host));
  const choose = (isWanted: (host: HostId) => boolean) =>
    chooseRestoreHost(after, volume, (one) => canTake(volume, one), isWanted);
  const rate = rateByCompanions(after, volume);
  // A host with the former name has been meant for this volume.
  const hasNamesake = liveHosts(after).some((one) => hostName(after, one) === lostHostName(after, volume));
  const hasCompanion = (one: HostId): boolean => !hasNamesake && rate(one) > 0 && suitsAll(one);
  const host = choose(hasNeighbour) ?? choose(hasCompanion) ?? choose(suitsAll) ?? choose(() => true);
  if (host === null) return withoutHost(after, volume, filled[volume] ?? []);
  writeHome(after, volume, host, true);
  const former = homeWithData(state, volume);
  return { action: 'fill', host, ...(former !== null && { former }) };
}

function withoutHost(state: State, volume: string, filled: readonly HostId[]): RestoreDecision {
  const hosts = allowedRestoreHosts(state, volume).filter((host) => filled.includes(host));
  return hosts.length > 0
    ? { action: 'choose', hosts }
    : { action: 'refuse', why: whyNowhere(state, volume) };
}

function whyNowhere(state: State, volume: string): string {
  const suiting = allowedRestoreHosts(state, volume).map((host) => hostName(state, host));
  if (suiting.length > 0)
    return `${volume} can only be restored on ${suiting.sort().join(' or ')}, which cannot read the backup: give it access to the repository, or let the tasks run on a host that has it`;
  const constraints = servicesUsingVolume(state, volume).flatMap(
    ({ spec }) => spec.TaskTemplate.Placement?.Constraints ?? [],
  );
  const wanted = constraints.length > 0 ? `, meets ${[...new Set(constraints)].join(', ')},` : '';
  return `${volume} needs a host that accepts tasks${wanted} and has the other volumes of its tasks: add or label one`;
}
