import { isClaimLost } from '../../protocol/auction/claims/status.ts';
import { splitClaimId } from '../../protocol/base/slot.ts';
import type { State } from '../../protocol/base/state.ts';
import type { Millis } from '../../protocol/base/time.ts';
import { decode } from '../../protocol/base/wire/codec.ts';
import { sameValue } from '../../protocol/base/wire/same.ts';
import { hostName, hostState, knownHosts } from '../../protocol/membership/verdict/view.ts';
import { CLAIM_PHASE, type ClaimBody } from '../../protocol/rows/records/claim.ts';
import { RECORD_KINDS } from '../../protocol/rows/records/index.ts';
import type { RowEntry } from '../../protocol/rows/records/kind.ts';
import { type Row, rowKey } from '../../protocol/rows/records/row.ts';
import { entriesOf, entryOf } from '../../protocol/rows/records/table.ts';
import { monotonic } from '../machine/clocks.ts';
import type { Agent, Host } from '../machine/host.ts';
import { type Check, remembering } from './check.ts';

const recall = remembering(() => new WeakMap<Agent, Start>());

interface Start {
  startedAt: Millis;
  /**
   * claims that the host has decided to resume, with the time from the agent's start to the decision;
   * infinite if it had no need to ask
   */
  resumed: Map<Row, Millis>;
}

/** A restarted host gives its peers time to answer before it resumes the slots of its stored claims. */
export const resumeWaits: Check = {
  name: 'a restarted host asks others before it resumes tasks',
  when: 'anytime',
  source: 'rules C3, C4',
  look: () => [],
  asked: (_mesh, memory, { host, state, op }) => {
    if (op.op !== 'start' || !host.agent) return [];
    const { slot, generation } = splitClaimId(op.container.claim);
    const own = entryOf(state.table, 'claim', slot, generation, host.id);
    const afterMs = own && recall(memory).get(host.agent)?.resumed.get(own.row);
    return afterMs !== undefined && afterMs < state.config.tunables.resumeAloneMs
      ? [`${host.name} resumes ${slot}, as it decided ${Math.round(afterMs)} ms after its start`]
      : [];
  },
  wrote: (_mesh, memory, { host, state, claims }) => {
    const start = startOf(recall(memory), host, state);
    if (!start) return [];
    return claims
      .filter((own) => isResumed(own) && isDecidedNow(host, own, start, state))
      .filter(({ body }) => body.run === CLAIM_PHASE.started && body.container === null)
      .flatMap((own) => successorsOf(host, state, own))
      .map(
        ({ row }) =>
          `${host.name} resumes ${row.id}, which ${hostName(state, row.origin)} took over meanwhile`,
      );
  },
};

/**
 * Finds or notes when this agent started. The time is taken from the core, since a copy that replaced its
 * original is seen late, and since reloading the core is no restart.
 */
function startOf(starts: WeakMap<Agent, Start>, host: Host, state: State): Start | undefined {
  const { agent, world } = host;
  const known = agent && starts.get(agent);
  if (!agent || known) return known ?? undefined;
  const start = {
    startedAt: world.now - (monotonic(host) - state.membership.startedAt),
    resumed: new Map<Row, Millis>(),
  };
  starts.set(agent, start);
  return start;
}

const isResumed = ({ body }: RowEntry<ClaimBody>): boolean => body.reason?.kind === 'resumed';

/**
 * True if the agent has decided in this turn to resume the claim; notes when. False if an earlier agent
 * decided it, or if the claim is written again only to add the container's address.
 */
function isDecidedNow(
  { disk, world }: Host,
  { row, body }: RowEntry<ClaimBody>,
  { startedAt, resumed }: Start,
  state: State,
): boolean {
  const old = disk.rows.get(rowKey(row));
  const decidedAfterMs = old && resumed.get(old);
  if (decidedAfterMs !== undefined) {
    resumed.set(row, decidedAfterMs);
    return false;
  }
  let hasToWait = hasOthers(state);
  if (old) {
    const before = RECORD_KINDS.claim.parse(decode(old.body), old.group);
    const isSame = sameValue(before.reason, body.reason);
    if (isSame && before.boot === body.boot && before.container === null) return false;
    // The claim was resumed earlier in this boot, and the task has waited for its dependencies since
    // (rule C25).
    const isOfThisBoot = before.boot === body.boot && before.engineStart === body.engineStart;
    if (before.reason?.kind === 'waits-for' && isOfThisBoot && state.gossip.synced) hasToWait = false;
  }
  resumed.set(row, hasToWait ? world.now - startedAt : Number.POSITIVE_INFINITY);
  return true;
}

const hasOthers = (state: State): boolean =>
  knownHosts(state).some((other) => other !== state.self && hostState(state, other) !== 'left');

/**
 * Claims of hosts that took over the slot and may still be there: they were not heard yet, or their grace
 * goes on.
 */
const successorsOf = (host: Host, state: State, own: RowEntry<ClaimBody>): RowEntry<ClaimBody>[] =>
  entriesOf(state.table, 'claim', own.row.id).filter(({ row, body }) => {
    if (row.origin === state.self || row.group !== own.row.group || body.term <= own.body.term) return false;
    const seen = hostState(state, row.origin);
    const isHere = (seen === 'unknown' || seen === 'failed') && !isClaimLost(state, { row, body });
    return body.run >= CLAIM_PHASE.started && isHere && host.disk.rows.get(rowKey(row))?.seq === row.seq;
  });
