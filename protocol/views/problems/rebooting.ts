/**
 * A host is rebooting after an orderly shutdown. That problem and its effects are listed, but muted for a
 * while (rule V27).
 */

import { servingClaim } from '../../auction/slots/slots.ts';
import { volumesWantingStandby } from '../../auction/standby/sets.ts';
import type { ProblemKind } from '../../base/contract/problems.ts';
import { PROBLEM_KINDS } from '../../base/formats/problem-kinds.ts';
import type { HostId } from '../../base/identity.ts';
import type { Slot } from '../../base/slot.ts';
import { slotService } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { shortList } from '../../base/text/few-of.ts';
import { shoalCommand } from '../../base/text/shell-word.ts';
import type { Millis } from '../../base/time.ts';
import { claimsOfHost } from '../../membership/verdict/endpoints.ts';
import {
  expectedShutdown,
  msSince,
  msSinceReboot,
  REBOOT_ALLOWANCE_MS,
  START_AFTER_REBOOT_MS,
} from '../../membership/verdict/shutdown.ts';
import { hostBody, hostName, hostState, isDrained, presentHosts } from '../../membership/verdict/view.ts';
import { hasJobMode, isGlobal, isStopped, type Service } from '../../model/services/read.ts';
import { recordedFailovers } from '../../model/volumes/aside.ts';
import { isCopySuperseded, volumeHome } from '../../model/volumes/home.ts';
import { latestHomeRow } from '../../model/volumes/home-row.ts';
import { standbyPlan, standbysOf } from '../../model/volumes/standbys.ts';
import { domainsOf } from '../../network/domains/routes.ts';
import { msInHostState } from '../../network/domains/zones/hosts.ts';
import { isClaimActive } from '../../rows/records/claim.ts';
import { dataHostsOfTask } from './data-fixes.ts';
import type { ProblemCheck } from './finding.ts';

/** The record of a host that returns may arrive this long before its heartbeats. */
const UNHEARD_MS = 15_000;

/** Lists the slots that the host holds, or whose data it has. */
function slotsAt(state: State, host: HostId): Slot[] {
  const held = claimsOfHost(state, host).filter(({ body }) => isClaimActive(body));
  const bound = [...state.services.values()].flatMap((service) =>
    service.slots.filter((slot) => dataHostsOfTask(state, service, slot).includes(host)),
  );
  return [...held.map(({ row }) => row.id), ...bound];
}

const servicesIn = (state: State, slots: Slot[]): Service[] =>
  [...new Set(slots.map(slotService))].flatMap((id) => state.services.get(id) ?? []);

function waitingText(state: State, host: HostId): string {
  const dark = slotsAt(state, host).filter((slot) => !servingClaim(state, slot));
  const waiting = servicesIn(state, dark).filter(
    (one) => !isGlobal(one.spec) && !hasJobMode(one.spec) && !isStopped(one),
  );
  if (waiting.length === 0) return '';
  const names = shortList(waiting.map(({ name }) => name).sort(), 4);
  const waits = `: ${names} ${waiting.length > 1 ? 'wait' : 'waits'} for it`;
  const copied = new Set(waiting.flatMap((one) => volumesWantingStandby(state, one)));
  const volumes = [...copied].filter((volume) => volumeHome(state, volume) === host).sort();
  if (volumes.length === 0) return waits;
  const behind = volumes.filter((volume) => !standbysOf(state, volume).some(({ isFinal }) => isFinal));
  if (behind.length > 0)
    return `${waits}, and the standby of ${shortList(behind, 4)} may lack the last writes`;
  return `${waits}, and the standby of ${shortList(volumes, 4)} has every write`;
}

/**
 * True after a failover without a fence. The host may have booted without its network, and then there are two
 * writers.
 */
function mayWriteUnseen(state: State, host: HostId): boolean {
  if (isDrained(state, host)) return false;
  return recordedFailovers(state).some(
    ({ volume, fromId }) =>
      fromId === host &&
      isCopySuperseded(state, volume, host) &&
      !latestHomeRow(state.table, volume)?.awaitsLease,
  );
}

export const hostRebootingProblem: ProblemCheck<HostId> = (state, host) => {
  const shutdown = expectedShutdown(state, host);
  if (!shutdown || mayWriteUnseen(state, host)) return null;
  const name = hostName(state, host);
  const seconds = Math.floor(msSince(state, shutdown.since) / 1_000);
  const age = seconds < 120 ? `${seconds} s` : `${Math.floor(seconds / 60)} min`;
  return {
    kind: 'host-rebooting',
    severity: 'warning',
    text: `${name} began to ${shutdown.isPowerOff ? 'shut down' : 'reboot'} ${age} ago${waitingText(state, host)}`,
    cause: null,
    done: 'shoal moves the tasks that can run elsewhere, and the others wait for the host',
    command: shoalCommand('events', '--host', name),
  };
};

/** Rounds to a second, so that the result stays the same from one call to the next. */
const secondIn = ({ wall }: State, ms: Millis): Millis => Math.round((wall + ms) / 1_000) * 1_000;

/** Returns the end of the time in which the host's absence needs no alert, in Unix ms. It may have passed. */
function endOfExcuse(state: State, host: HostId): Millis | undefined {
  const shutdown = hostBody(state, host)?.shutdown;
  const isFailed = hostState(state, host) === 'failed';
  if (shutdown?.backAt !== undefined) {
    const recoveryMs = isFailed ? UNHEARD_MS : START_AFTER_REBOOT_MS;
    const leftMs = recoveryMs - msSinceReboot(state, host);
    return leftMs > 0 ? secondIn(state, leftMs) : undefined;
  }
  if (shutdown) {
    if (mayWriteUnseen(state, host)) return undefined;
    const isOverdue = state.wall >= shutdown.since + REBOOT_ALLOWANCE_MS;
    return isOverdue || expectedShutdown(state, host) ? shutdown.since + REBOOT_ALLOWANCE_MS : undefined;
  }
  // A host without systemd cannot announce the reboot for which it was drained.
  if (!isDrained(state, host) || hostState(state, host) === 'alive') return undefined;
  return secondIn(state, REBOOT_ALLOWANCE_MS - msInHostState(state, host));
}

/**
 * Lists keys for the problems that the host's absence explains. A key is the `reboot` class of a problem's
 * kind, and the id of its subject.
 */
function explainedBy(state: State, host: HostId): string[] {
  const own = servicesIn(state, slotsAt(state, host));
  // The rest of a stack suffers with its database, but not with one task of a global service.
  const stacks = new Set(own.flatMap(({ spec, stack }) => (isGlobal(spec) ? [] : (stack ?? []))));
  const services = [...state.services.values()].filter(
    (one) => own.includes(one) || stacks.has(one.stack ?? ''),
  );
  const ids = services.map(({ id }) => id);
  const domains = domainsOf(state).filter(({ routes }) =>
    routes.some(({ service }) => ids.includes(service.id)),
  );
  const subjects = [host, ...ids, ...domains.map(({ name }) => name)];
  return [...subjects.map((id) => `subject:${id}`), ...[...state.services.keys()].map((id) => `mesh:${id}`)];
}

function lateStandbysOf(state: State, host: HostId): string[] {
  const takesPart = (volume: string): boolean =>
    volumeHome(state, volume) === host ||
    standbyPlan(state, volume)?.keepers.includes(host) === true ||
    standbysOf(state, volume).some((one) => one.host === host);
  const services = [...state.services.values()].filter((one) =>
    volumesWantingStandby(state, one).some(takesPart),
  );
  return services.map(({ id }) => `copies:${id}`);
}

/** Reads the reboots once, and returns a function that says until when a problem is muted for them. */
export function rebootMutes(state: State): (kind: ProblemKind, id: string) => Millis | undefined {
  const ends = new Map<string, Millis>();
  const mute = (keys: string[], until: Millis): void => {
    for (const key of keys) ends.set(key, Math.max(until, ends.get(key) ?? 0));
  };
  for (const host of presentHosts(state)) {
    const until = endOfExcuse(state, host);
    if (until === undefined) continue;
    if (state.wall < until) mute(explainedBy(state, host), until);
    // A standby host is replaced only when its time is up, and the next one needs a while for its copy.
    if (state.wall < until + START_AFTER_REBOOT_MS)
      mute(lateStandbysOf(state, host), until + START_AFTER_REBOOT_MS);
  }
  return (kind, id) => ends.get(`${PROBLEM_KINDS[kind].reboot}:${id}`);
}
