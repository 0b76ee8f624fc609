import { claimText } from '../../protocol/auction/claims/texts.ts';
import { unheardHolders } from '../../protocol/auction/slots/slots.ts';
import type { ClaimId } from '../../protocol/base/engine.ts';
import type { TaskReason } from '../../protocol/base/reasons/reason.ts';
import { claimId, slotService } from '../../protocol/base/slot.ts';
import type { Millis } from '../../protocol/base/time.ts';
import { decode } from '../../protocol/base/wire/codec.ts';
import { sameValue } from '../../protocol/base/wire/same.ts';
import { claimsOfHost } from '../../protocol/membership/verdict/endpoints.ts';
import { isStartWindowOver } from '../../protocol/membership/verdict/verdict.ts';
import { CLAIM_PHASE, type ClaimBody } from '../../protocol/rows/records/claim.ts';
import { RECORD_KINDS } from '../../protocol/rows/records/index.ts';
import { type Row, rowKey } from '../../protocol/rows/records/row.ts';
import type { Host } from '../machine/host.ts';
import { type Check, remembering } from './check.ts';
import { isWell, overdue } from './steady.ts';
import { begun } from './truth.ts';

const recall = remembering(() => new Map<string, Millis>());
/** Time for which other hosts wait for this host to resume or release its claims. */
const WAITED_FOR_MS = 10_000;

/**
 * Reasons for a container that ran and failed. Failed starts are left out: the host may have asked for them
 * before its engine ended. Removals are left out too, since an engine that ends removes nothing.
 */
const FAILURES = new Set<TaskReason['kind']>(['exited', 'out-of-memory', 'unhealthy', 'never-healthy']);

const hasFailed = ({ reason, lastFailure }: ClaimBody): boolean =>
  reason?.kind === 'starts-again' && lastFailure !== undefined && FAILURES.has(lastFailure.reason.kind);

/** After a boot or an engine restart, a host resumes or releases its older claims. */
export const claimsOfPresentBoot: Check = {
  name: 'own claims are of the present boot and engine start',
  when: 'anytime',
  source: 'rule C4',
  look: (mesh, memory) => {
    const old = begun(mesh)
      .filter(({ host, state }) => isWell(host) && state.local.isReady && state.commands.readOnly === null)
      .flatMap(({ host, state }) => {
        const engineStart = state.local.engine?.startId;
        if (engineStart === undefined) return [];
        return (
          claimsOfHost(state, host.id)
            .filter(({ body }) => body.run >= CLAIM_PHASE.started)
            .filter(({ body }) => body.boot !== state.facts.boot || body.engineStart !== engineStart)
            // Nobody waits for a claim whose service no host knows, as after a revoked host's deploy.
            .filter(({ row }) => begun(mesh).some((one) => one.state.services.has(slotService(row.id))))
            // The host may wait while it has not heard all hosts that may have taken over (rule C3).
            .filter(
              ({ row }) => isStartWindowOver(state) || unheardHolders(state, row.id, row.group).length === 0,
            )
            .map(({ row }) => `${host.name} claims ${row.id} of an earlier boot or engine start`)
        );
      });
    return overdue(mesh, memory, recall(memory), old, WAITED_FOR_MS);
  },
  // A restart of the engine ends all its containers. The host resumes these tasks and does not count them as
  // failed.
  wrote: (_mesh, _memory, { host, state, claims }) => {
    const { engine } = state.local;
    // While the engine does not answer, the agent cannot know whether it has restarted.
    if (engine === null) return [];
    return (
      claims
        .filter(({ body }) => body.run === CLAIM_PHASE.started && body.engineStart !== engine.startId)
        .filter(({ body }) => hasFailed(body))
        // A claim may be written again with the failure that it already has on disk.
        .filter(({ row, body }) => !isOnDisk(host, row, body))
        // After a stall, one turn may report first that a container failed and then that its engine ended.
        // That is a real failure.
        .filter(({ row }) => !hasFailedFirst(host, claimId(row.id, row.group)))
        .map(
          ({ row, body }) =>
            `${host.name} counts the end of its engine as a failure of ${row.id}: ${claimText(state, body)}`,
        )
    );
  },
};

function isOnDisk({ disk }: Host, row: Row, { reason, lastFailure }: ClaimBody): boolean {
  const held = disk.rows.get(rowKey(row));
  const before = held && RECORD_KINDS.claim.parse(decode(held.body), held.group);
  return sameValue([before?.reason, before?.lastFailure], [reason, lastFailure]);
}

/**
 * True if the claim's newest container had failed before its engine ended. Older containers are kept, but do
 * not count.
 */
const hasFailedFirst = ({ engine }: Host, claim: ClaimId): boolean =>
  [...engine.containers.values()].findLast(({ seen }) => seen.claim === claim)?.failedFirst === true;
