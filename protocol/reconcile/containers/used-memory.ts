/**
 * Notes in this host's claims how much memory their containers use, so coarsely that the mesh still comes to
 * rest (rule C66).
 */

import { measuredMemory } from '../../auction/candidates/memory.ts';
import { ownClaim, writeClaim } from '../../auction/claims/write.ts';
import { hash32 } from '../../base/random.ts';
import { splitClaimId } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { hasWon } from '../../rows/records/claim.ts';

/** A program that has just started says little about what it will use. */
const WARM_UP_MS = 60_000;
const MIN_BYTES = 32 * 2 ** 20;
const MAX_BYTES = 2 ** 50;
const STEP = 1.5;

function roundedUp(bytes: number): number {
  let step = MIN_BYTES;
  while (step < Math.min(bytes, MAX_BYTES)) step *= STEP;
  return Math.ceil(step);
}

export function noteUsedMemory(state: State, bytesById: Record<string, number>): void {
  const { local, now } = state;
  if (state.commands.readOnly !== null || !local.isReady) return;
  const before = local.measuredSince;
  local.measuredSince = new Map();
  for (const { id, claim } of local.containers.values()) {
    const bytes = bytesById[id];
    if (bytes === undefined) continue;
    const since = before.get(id) ?? now;
    local.measuredSince.set(id, since);
    const entry = ownClaim(state, splitClaimId(claim));
    if (!entry || now - since < WARM_UP_MS) continue;
    const { row, body } = entry;
    if (body.containerId !== id || !hasWon(body)) continue;
    const usedBytes = roundedUp(bytes);
    // A figure of 0.6 includes page cache that the kernel can reclaim, so it is replaced once. Later figures
    // only rise, so that the mesh comes to rest.
    if (!body.excludesCache || usedBytes > (measuredMemory(body) ?? 0))
      writeClaim(state, row.id, row.group, { ...body, usedBytes, usedBy: hash32(id), excludesCache: true });
  }
}
