/** Reads and writes this host's own claims. */

import { type FailureRecord, MAX_REASON_LENGTH } from '../../base/reasons/reason.ts';
import type { Slot } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { elideMiddle } from '../../base/text/shorten.ts';
import { sameValue } from '../../base/wire/same.ts';
import type { LegacyClaimTexts } from '../../base/words/older.ts';
import { type ClaimBody, MAX_CLAIM_DIGESTS } from '../../rows/records/claim.ts';
import type { Generation } from '../../rows/records/generation.ts';
import { entryOf } from '../../rows/records/table.ts';
import { writeRow } from '../../rows/records/write.ts';
import type { ClaimEntry } from './order.ts';

/** A claim's body without the text fields that earlier releases stored. */
export type Claim = Omit<ClaimBody, keyof LegacyClaimTexts>;

/** Hosts of 0.8 refuse a claim without `note`. */
const NO_LINES: LegacyClaimTexts = { note: '', failure: undefined, quarantine: undefined };

export const ownClaim = (
  state: State,
  { slot, generation }: { slot: Slot; generation: Generation },
): ClaimEntry | undefined => entryOf(state.table, 'claim', slot, generation, state.self);

/**
 * Fields that may become known later. Setting them does not change the task, so the claim's `since` stays.
 */
const FACTS: (keyof Claim)[] = [
  'imageId',
  'digests',
  'hostname',
  'isJob',
  'isEnding',
  'isChecked',
  'isNotListening',
  'listening',
  'probed',
  'returnsTo',
  'placed',
  'oomAt',
  'setAside',
];
const NO_FACTS = Object.fromEntries(FACTS.map((key) => [key, undefined]));

/** Writes the claim if anything in it has changed. */
export function updateClaim(state: State, { row, body }: ClaimEntry, patch: Partial<Claim>): void {
  const next = fitted({ ...body, ...patch });
  if (sameValue(next, body)) return;
  const since = sameValue({ ...next, ...NO_FACTS }, { ...body, ...NO_FACTS }) ? body.since : state.wall;
  writeClaim(state, row.id, row.group, { ...next, since });
}

export function writeClaim(state: State, slot: Slot, generation: Generation, claim: Claim): void {
  writeRow(state, 'claim', slot, generation, { ...fitted(claim), ...NO_LINES });
}

/** Shortens texts and lists, which engines may report at any length. */
function fitted<C extends Claim>(claim: C): C {
  const { reason, lastFailure, crashLoop } = claim;
  const within = (failed: FailureRecord | undefined): FailureRecord | undefined =>
    failed && { ...failed, reason: shortened(failed.reason) };
  return {
    ...claim,
    digests: claim.digests?.slice(0, MAX_CLAIM_DIGESTS),
    reason: reason && shortened(reason),
    lastFailure: within(lastFailure),
    crashLoop: within(crashLoop),
  };
}

const shortened = <R extends object>(reason: R): R =>
  Object.fromEntries(
    Object.entries(reason).map(([key, value]) => [
      key,
      typeof value === 'string' ? elideMiddle(value, MAX_REASON_LENGTH) : value,
    ]),
  ) as R;
