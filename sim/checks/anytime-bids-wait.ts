import type { HostId } from '../../protocol/base/identity.ts';
import type { State } from '../../protocol/base/state.ts';
import { hostBody, hostName, hostState, isDrained } from '../../protocol/membership/verdict/view.ts';
import { CLAIM_PHASE, type ClaimBody } from '../../protocol/rows/records/claim.ts';
import type { RowEntry } from '../../protocol/rows/records/kind.ts';
import { rowKey } from '../../protocol/rows/records/row.ts';
import { entriesOf, entryOf, hasEntry } from '../../protocol/rows/records/table.ts';
import { running } from '../engine/engine.ts';
import type { Host } from '../machine/host.ts';
import type { Mesh } from '../mesh/mesh.ts';
import type { Check, Memory } from './check.ts';
import { cutsOf, steadyMs } from './steady.ts';
import { isRepeated } from './truth.ts';

type Claim = RowEntry<ClaimBody>;

/** A host does not bid for a slot whose holder may still serve it, or may be about to resume it. */
export const bidsWait: Check = {
  name: 'no host bids for a slot that may still be held',
  when: 'anytime',
  source: 'rules C3, C4, C8, V3',
  look: (mesh, memory) => {
    // `steadyMs` counts from its first use, so use it at every look.
    steadyMs(mesh, memory);
    return [];
  },
  wrote: (mesh, memory, { host, state, claims }) =>
    claims
      .filter((claim) => claim.body.run === CLAIM_PHASE.bidding && !isRepeated(host, claim.row))
      .flatMap(({ row }) =>
        entriesOf(state.table, 'claim', row.id)
          .filter((other) => other.row.origin !== host.id && other.row.group === row.group)
          .filter((other) => other.body.run >= CLAIM_PHASE.started && !isNews(host, state, other))
          .flatMap((other) => {
            const why = whyWait(mesh, memory, state, other);
            return why === null
              ? []
              : [`${host.name} bids for ${row.id} of ${hostName(state, other.row.origin)}, ${why}`];
          }),
      ),
};

/** True if the other claim or its host's record arrived in this turn, perhaps after the decision to bid. */
function isNews(host: Host, { table }: State, { row }: Claim): boolean {
  const record = entryOf(table, 'host', row.origin, 'self', row.origin)?.row;
  return [row, record].some((held) => held && host.disk.rows.get(rowKey(held))?.seq !== held.seq);
}

function whyWait(mesh: Mesh, memory: Memory, state: State, claim: Claim): string | null {
  const { origin } = claim.row;
  const record = hostBody(state, origin);
  const peer = state.membership.peers.get(origin);
  const { graceMs, adoptMs, agentDownAfterMs } = state.config.tunables;
  if (!record || record.left || !peer || hasEntry(state.table, 'node', origin, 'removed')) return null;
  const seen = hostState(state, origin);
  // The holder may have been failed when the bid was decided, and `unknown` only later in this turn. A slow
  // disk makes turns long.
  if (seen === 'unknown') return peer.stateSince === state.now ? null : 'which it has not heard yet';
  const isOfThisBoot = claim.body.boot === record.boot && claim.body.engineStart === record.engineStart;
  if (seen === 'failed') {
    // The verdict may have come later in this turn, as after a freeze. A bid that followed it needs open
    // slots.
    if (peer.stateSince === state.now && state.now < peer.opensAt) return null;
    return isOfThisBoot && state.now - peer.stateSince < graceMs - 1 ? 'whose grace goes on' : null;
  }
  if (!isOfThisBoot) {
    // The news of the holder's new boot may have come in this turn, after the decision to bid.
    const heardMs = state.now - peer.lastStartAt;
    return heardMs > 0 && heardMs < adoptMs - 1 ? 'which may resume it' : null;
  }
  // Other hosts may take over the slots of a drained host even while its agent is down or stalled.
  const isAgentGone = (seen === 'agent-down' || seen === 'stalled') && !isDrained(state, origin);
  // No agent was left to report this claim healthy, so no name ever led to it.
  const goneSince = Math.min(peer.stateSince, state.membership.engineGone.get(origin) ?? peer.stateSince);
  const isUnreported = claim.body.run < CLAIM_PHASE.healthy && state.now - goneSince >= agentDownAfterMs;
  if (isAgentGone && !isUnreported && answers(mesh, memory, origin, claim.body))
    return 'whose container answers';
  return null;
}

/** True if the claim's container runs, and other hosts could reach its port for some time. */
function answers(mesh: Mesh, memory: Memory, origin: HostId, body: ClaimBody): boolean {
  const machine = mesh.hosts.find((host) => host.id === origin);
  if (!machine?.hasPower || cutsOf(mesh, machine) > 0 || steadyMs(mesh, memory) < STEADY_MS) return false;
  const isPublished = body.ports.some((port) => port.protocol === 'tcp' && port.published > 0);
  return isPublished && running(machine.engine).some(({ name }) => name === body.container);
}

const STEADY_MS = 8_000;
