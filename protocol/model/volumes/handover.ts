/**
 * The guard before every command that ends a primary's role: can that primary still write afterwards?
 * (rules D29, D30)
 */

import type { Failure } from '../../base/contract/errors.ts';
import { failure } from '../../base/failures/errors.ts';
import type { HostId } from '../../base/identity.ts';
import { slotService } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { shoalCommand } from '../../base/text/shell-word.ts';
import {
  hostArgument,
  hostBody,
  hostName,
  hostState,
  liveHosts,
  presentHosts,
  sortedNames,
} from '../../membership/verdict/view.ts';
import { hasWon } from '../../rows/records/claim.ts';
import { isRemovedHost } from '../../rows/records/merge.ts';
import { claimsOfOrigin } from '../../rows/records/table.ts';
import type { Service } from '../services/read.ts';
import { fenceSuccessors, isFencedAgainst, seesLiveMajority } from './fenced.ts';
import { volumeHome } from './home.ts';
import { isOnEachHost } from './known.ts';
import { slotVolumes } from './of-slot.ts';

interface PrimaryHandover {
  canWrite: 'no' | 'unknown' | 'yes';
  /** what becomes of the primary's writes; null: there is nothing to tell */
  text: string | null;
}

/**
 * Returns a service whose container has the volume on its primary. The claim need not count any more: a
 * container that is unhealthy, or has been without its agent for long, may still take writes.
 */
export function writingServiceOf(state: State, volume: string): Service | undefined {
  const primary = volumeHome(state, volume) ?? '';
  const { boot, engineStart } = hostBody(state, primary) ?? {};
  for (const { row, body } of claimsOfOrigin(state.table, primary)) {
    if (body.boot !== boot || body.engineStart !== engineStart) continue;
    if (!hasWon(body) || body.container === null || body.finished) continue;
    const service = state.services.get(slotService(row.id));
    if (service && slotVolumes(state, service, row.id).some(({ name }) => name === volume)) return service;
  }
  return undefined;
}

const lacksAgent = (state: State, host: HostId): boolean =>
  ['stalled', 'agent-down'].includes(hostState(state, host)) && !isRemovedHost(state.table, host);

/**
 * True if a container has the volume, and no agent is sure to stop it. A stalled agent may hang, or be too
 * old to do so.
 */
export const hasUnattendedWriter = (state: State, volume: string): boolean =>
  lacksAgent(state, volumeHome(state, volume) ?? state.self) &&
  !isOnEachHost(state, volume) &&
  writingServiceOf(state, volume) !== undefined;

export function handoverWriteRisk(state: State, volume: string, next: HostId): PrimaryHandover {
  const primary = volumeHome(state, volume) ?? next;
  if (primary === next) return { canWrite: 'no', text: null };
  const name = hostName(state, primary);
  const yes = (why: string): PrimaryHandover => ({
    canWrite: 'yes',
    text: `${name} may still be writing, since ${why}`,
  });
  const isFenced = isFencedAgainst(state, volume, next);
  const isLost =
    ['failed', 'left'].includes(hostState(state, primary)) || isRemovedHost(state.table, primary);
  if (isFenced && !seesLiveMajority(state))
    return yes(`${hostName(state, state.self)} cannot reach a majority of the hosts`);
  if (liveHosts(state).includes(primary))
    return { canWrite: 'no', text: `${name} stops its tasks, and sets its data aside` };
  if (hasUnattendedWriter(state, volume) || (isFenced && !isLost))
    return yes('its agent does not answer or cannot write to its disk, and nothing else pauses its tasks');
  if (isFenced && !fenceSuccessors(state, volume).includes(next))
    return yes(`it has not confirmed that it will pause its tasks for ${hostName(state, next)}`);
  if (isFenced)
    return { canWrite: 'no', text: `the failover waits until ${name} is sure to have stopped writing` };
  if (lacksAgent(state, primary)) return { canWrite: 'no', text: null };
  return {
    canWrite: 'unknown',
    text: `make sure that ${name} is off: if it is only disconnected, its tasks keep writing until it learns of the change`,
  };
}

/** Returns why one of the volumes may have two writers once `next` is its primary, or null. */
export const whyTwoWriters = (state: State, volumes: readonly string[], next: HostId): string | null =>
  volumes.map((one) => handoverWriteRisk(state, one, next)).find(({ canWrite }) => canWrite === 'yes')
    ?.text ?? null;

/** Warns of the primaries of which nobody knows whether they still write. */
export function handoverWarnings(state: State, volumes: readonly string[], next: HostId): string[] {
  const doubts = volumes
    .filter((volume) => presentHosts(state).includes(volumeHome(state, volume) ?? ''))
    .map((volume) => handoverWriteRisk(state, volume, next))
    .filter(({ canWrite }) => canWrite !== 'no');
  return [...new Set(doubts.flatMap(({ text }) => text ?? []))];
}

/** Advises either to repair the hosts that block a command, or to remove them. */
export function repairOrRemoveAdvice(state: State, hosts: HostId[]): string {
  const words = hosts.map((host) => hostArgument(state, host));
  return `repair ${sortedNames(state, hosts).join(' and ')}, or switch ${hosts.length > 1 ? 'them' : 'it'} off for good and run \`${shoalCommand('host', 'rm', ...words)}\` on a working host`;
}

/** Guards the target of a restore: a stalled host would stop tasks that it cannot start again. */
export function refuseStalledRestoreHost(state: State, volume: string, host: HostId): Failure | null {
  const isStalled =
    host === state.self ? state.commands.readOnly !== null : hostState(state, host) === 'stalled';
  if (!isStalled || isRemovedHost(state.table, host)) return null;
  return failure(
    'NOT_RUNNING',
    `${volume} cannot be restored on ${hostName(state, host)}, whose agent hangs or cannot write to its disk: ${repairOrRemoveAdvice(state, [host])}`,
  );
}

/**
 * Guards a restore, and the choice of an older copy. These may go to any host, since a failed primary gets no
 * lease from a majority that knows its successor. `isForced` does not replace that majority.
 */
export function refuseHandover(state: State, volume: string, next: HostId, isForced = false): Failure | null {
  const primary = volumeHome(state, volume) ?? next;
  if (liveHosts(state).includes(primary) || !presentHosts(state).includes(primary)) return null;
  const keepsLease = isFencedAgainst(state, volume, next) && !seesLiveMajority(state);
  const isRefused = keepsLease || (!isForced && hasUnattendedWriter(state, volume));
  const why = isRefused ? whyTwoWriters(state, [volume], next) : null;
  if (why === null) return null;
  return failure(
    'NOT_ALLOWED',
    `${volume} is ${keepsLease ? 'fenced' : 'in use'}, and ${why}: ${repairOrRemoveAdvice(state, [primary])}`,
  );
}
