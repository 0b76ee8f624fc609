import type { ClaimId } from './engine.ts';

/**
 * One place to fill: `service.index` (replicated, from 1) or `service.hostId` (global). Computed
 * from the service, never stored.
 */
export type Slot = string;

export const slotOf = (service: string, index: number | string): Slot => `${service}.${index}`;

/**
 * Returns the service of a slot. Results are cached, since this is called constantly for few slots, and maps
 * hash every new string again.
 */
export function slotService(slot: Slot): string {
  const known = services.get(slot);
  if (known !== undefined) return known;
  if (services.size >= MAX_CACHED) services.clear();
  // A slice only refers to the whole string, and maps compare it three times as slowly. Joining its
  // characters makes a string of its own.
  const service = [...slot.slice(0, slot.indexOf('.'))].join('');
  services.set(slot, service);
  return service;
}

const services = new Map<Slot, string>();
const MAX_CACHED = 10_000;

export const slotIndex = (slot: Slot): string => slot.slice(slot.indexOf('.') + 1);

/**
 * Joins a claim's slot and generation into one name. Each container carries it, so that the agent can find
 * its claim.
 */
export const claimId = (slot: Slot, generation: string): ClaimId => `${slot}|${generation}`;

type ClaimParts = Readonly<{ slot: Slot; generation: string }>;

const claimParts = new Map<ClaimId, ClaimParts>();

/** Results are cached, since each step asks this of all containers. */
export function splitClaimId(id: ClaimId): ClaimParts {
  const known = claimParts.get(id);
  if (known) return known;
  if (claimParts.size >= MAX_CACHED) claimParts.clear();
  const at = id.indexOf('|');
  const parts = { slot: id.slice(0, at), generation: id.slice(at + 1) };
  claimParts.set(id, parts);
  return parts;
}
