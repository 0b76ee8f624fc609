import type { ClaimEntry } from '../../protocol/auction/claims/order.ts';
import { isClaimAwaited } from '../../protocol/auction/claims/status.ts';
import { ownClaim } from '../../protocol/auction/claims/write.ts';
import { claimId, splitClaimId } from '../../protocol/base/slot.ts';
import type { State } from '../../protocol/base/state.ts';
import { claimsOfHost } from '../../protocol/membership/verdict/endpoints.ts';
import { CLAIM_PHASE, type ClaimBody } from '../../protocol/rows/records/claim.ts';
import { type Check, remembering } from './check.ts';
import { begun } from './truth.ts';

/**
 * `host container` for each container that ran without a claim, because the host's store was lost. The host
 * could not count their reservations.
 */
const recall = remembering(() => new Set<string>());

/** The claims of a host need no more memory and CPU than it has. */
export const reservationsFit: Check = {
  name: 'no host promises more room than it has',
  when: 'anytime',
  source: 'rule C16',
  look: (mesh, memory) =>
    begun(mesh).flatMap(({ host, state }) => {
      const unknown = recall(memory);
      for (const name of runningUnclaimed(state)) unknown.add(`${host.name} ${name}`);
      const { info } = host.engine;
      const isOver = ({ memoryBytes, nanoCpus }: Room): boolean =>
        memoryBytes > info.memoryBytes || nanoCpus > info.nanoCpus;
      const started = claimsOfHost(state, host.id).filter(
        ({ body }) => body.run >= CLAIM_PHASE.started && !body.finished,
      );
      // Usually all claims fit together, so there is no need to find out which of them count.
      if (!isOver(roomOf(started))) return [];
      const known = started.filter(({ body }) => !unknown.has(`${host.name} ${body.container}`));
      const promised = roomOf(known.filter((claim) => isTakenUp(state, claim) && !awaitsRoom(claim, known)));
      return isOver(promised)
        ? [`${host.name} promised ${promised.memoryBytes} bytes and ${promised.nanoCpus} of 10^-9 cpus`]
        : [];
    }),
};

/** A new version without a container may count on the room of the old one (rule C58). */
const awaitsRoom = ({ row, body }: ClaimEntry, claims: readonly ClaimEntry[]): boolean =>
  body.container === null && claims.some((old) => old.row.id === row.id && old.row.group < row.group);

const runningUnclaimed = (state: State): string[] =>
  [...state.local.containers.values()]
    .filter((container) => container.state === 'running' && !ownClaim(state, splitClaimId(container.claim)))
    .map(({ name }) => name);

type Room = Pick<ClaimBody, 'memoryBytes' | 'nanoCpus'>;

function roomOf(claims: readonly ClaimEntry[]): Room {
  const room = { memoryBytes: 0, nanoCpus: 0 };
  for (const { body } of claims) {
    room.memoryBytes += body.memoryBytes;
    room.nanoCpus += body.nanoCpus;
  }
  return room;
}

/**
 * True if the claim uses capacity now. Claims of an earlier boot, of a copy with the same key or from an old
 * store start again only where capacity is free.
 */
const isTakenUp = (state: State, claim: ClaimEntry): boolean =>
  !isClaimAwaited(state, claim) &&
  state.local.work.get(claimId(claim.row.id, claim.row.group))?.phase !== 'waiting';
