/**
 * Decides whether a claim counts in this host's view. Auction, names and updates all ask here, so they agree.
 */

import type { State } from '../../base/state.ts';
import type { Millis } from '../../base/time.ts';
import {
  answersAtOwnAddress,
  claimProbePort,
  endpointDeadSince,
  lacksAgentOrEngine,
  unattendedSince,
} from '../../membership/verdict/endpoints.ts';
import { hostBody, hostState } from '../../membership/verdict/view.ts';
import { isBidding, isHealthy } from '../../rows/records/claim.ts';
import { isRemovedHost } from '../../rows/records/merge.ts';
import type { ClaimEntry } from './order.ts';

interface ClaimStatus {
  /** true if the claim holds its slot or competes for it */
  counts: boolean;
  /** true if DNS may answer with its container once that is healthy */
  serves: boolean;
  /**
   * when others may take the slot if nothing changes: -Infinity for lost claims, Infinity while all is well
   */
  opensAt: Millis;
}

const LOST: ClaimStatus = { counts: false, serves: false, opensAt: Number.NEGATIVE_INFINITY };
const awaited = (opensAt: Millis): ClaimStatus => ({ counts: false, serves: false, opensAt });

export function claimStatus(state: State, entry: ClaimEntry): ClaimStatus {
  const host = entry.row.origin;
  const record = hostBody(state, host);
  if (!record || isRemovedHost(state.table, host)) return LOST;
  // Use the present boot for this host itself: while it cannot store, its record may still name an earlier
  // one.
  const boot = host === state.self ? state.facts.boot : record.boot;
  const isOfThisBoot = boot === entry.body.boot && record.engineStart === entry.body.engineStart;
  if (host === state.self) return isOfThisBoot ? ownStatus(state, entry) : awaited(Number.POSITIVE_INFINITY);
  const peer = state.membership.peers.get(host);
  switch (hostState(state, host)) {
    case 'left':
      return LOST;
    case 'failed':
      return awaited(peer?.opensAt ?? Number.POSITIVE_INFINITY);
    case 'unknown':
      return awaited(Number.POSITIVE_INFINITY);
    default:
  }
  // A host without a working agent starts nothing, so its bid must not keep the slot from others.
  if (isBidding(entry.body) && lacksAgentOrEngine(state, host)) return LOST;
  if (!isOfThisBoot) return awaited((peer?.lastStartAt ?? 0) + state.config.tunables.adoptMs);
  const opensAt = endpointOpensAt(state, entry);
  if (state.now >= opensAt) return { counts: false, serves: answersAtOwnAddress(state, entry), opensAt };
  return { counts: true, serves: answers(state, entry), opensAt };
}

/** The status of an own claim. This host knows what it runs, so the claim counts until it is released. */
function ownStatus(state: State, entry: ClaimEntry): ClaimStatus {
  const opensAt = endpointOpensAt(state, entry);
  return {
    counts: true,
    serves:
      (state.now < opensAt ? answers(state, entry) : answersAtOwnAddress(state, entry)) &&
      !hasEnded(state, entry),
    opensAt,
  };
}

const hasEnded = ({ local }: State, { body }: ClaimEntry): boolean =>
  local.hasInventory && body.container !== null && local.containers.get(body.container)?.state !== 'running';

const answers = (state: State, entry: ClaimEntry): boolean => endpointDeadSince(state, entry) === null;

/**
 * True if DNS lists the container only because it still answers at its own address, although its slot is open
 * (rule V21).
 */
export function isDnsLastResort(state: State, entry: ClaimEntry): boolean {
  const { serves, opensAt } = claimStatus(state, entry);
  return serves && state.now >= opensAt;
}

/** True if others may take the slot: the claim's host is gone, or its endpoint is dead. */
export function isClaimLost(state: State, entry: ClaimEntry): boolean {
  const { counts, opensAt } = claimStatus(state, entry);
  return !counts && state.now >= opensAt;
}

/** True if the claim does not count but its host may still resume it, so nobody may take the slot. */
export function isClaimAwaited(state: State, entry: ClaimEntry): boolean {
  const { counts, opensAt } = claimStatus(state, entry);
  return !counts && state.now < opensAt;
}

/**
 * Returns the time at which the slot of an unattended container opens: never while its port answers
 * (rule V3).
 */
function endpointOpensAt(state: State, entry: ClaimEntry): Millis {
  const { body, row } = entry;
  if (!lacksAgentOrEngine(state, row.origin)) return Number.POSITIVE_INFINITY;
  const { agentDownAfterMs, endpointOpenAfterMs } = state.config.tunables;
  const since = endpointDeadSince(state, entry);
  if (since !== null) return since + endpointOpenAfterMs;
  // An answering port keeps only a healthy task's slot. Without the agent, nobody would learn that a starting
  // task has become healthy.
  if (claimProbePort(body) !== undefined && isHealthy(body)) return Number.POSITIVE_INFINITY;
  // Nothing serves without a container, and no agent is there to start one.
  const afterMs = body.container === null ? endpointOpenAfterMs : agentDownAfterMs;
  return unattendedSince(state, row.origin) + afterMs;
}
