import type { HostId } from '../../protocol/base/identity.ts';
import type { State } from '../../protocol/base/state.ts';
import { isHostRecordOutdated } from '../../protocol/membership/verdict/verdict.ts';
import { hostBody, hostState } from '../../protocol/membership/verdict/view.ts';
import type { Row } from '../../protocol/rows/records/row.ts';
import { entriesOf } from '../../protocol/rows/records/table.ts';
import type { Host } from '../machine/host.ts';
import type { Mesh } from '../mesh/mesh.ts';
import { type Check, type Memory, remembering } from './check.ts';
import { begun, wasDoubled } from './truth.ts';

/**
 * The rows and verdicts of an agent at the last look: hosts that it judged failed (also if an objection has
 * made them `unknown` since), all objections, and the epoch of each host.
 */
interface Seen {
  failed: ReadonlySet<HostId>;
  objections: ReadonlySet<Row>;
  epochs: ReadonlyMap<HostId, number>;
}

const recall = remembering(() => new WeakMap<State, Seen>());
const NOTHING: Seen = { failed: new Set(), objections: new Set(), epochs: new Map() };

/** A host is judged failed only while another host's accusation of its present incarnation is held. */
export const verdictHasAccuser: Check = {
  name: 'no host is judged failed without an accusation',
  when: 'anytime',
  source: 'rule V2',
  look: (mesh, memory) => begun(mesh).flatMap(({ host, state }) => judge(mesh, memory, host, state)),
  // Check at each write too: a host that takes a new epoch voids its own accusations, maybe in the same
  // second.
  wrote: (mesh, memory, { host, state }) => judge(mesh, memory, host, state),
};

function judge(mesh: Mesh, memory: Memory, host: Host, state: State): string[] {
  // A copy that takes its original's place was not watched before. Its new epoch may have voided its own
  // accusations.
  const isUnwatched = !recall(memory).has(state) && wasDoubled(mesh, host.id);
  const before = recall(memory).get(state) ?? NOTHING;
  const failed = mesh.hosts.filter((other) => hostState(state, other.id) === 'failed');
  recall(memory).set(state, {
    failed: new Set(mesh.hosts.flatMap(({ id }) => (failedAt(state, id) === null ? [] : id))),
    objections: new Set(mesh.hosts.flatMap(({ id }) => objectionsFor(state, id))),
    epochs: new Map(state.table.epochs),
  });
  if (isUnwatched) return [];
  return failed
    .filter((other) => !before.failed.has(other.id) && !isAccused(state, other.id, before))
    .map((other) => `${host.name} judges ${other.name} failed, which no host accuses`);
}

const objectionsFor = ({ table }: State, host: HostId): Row[] =>
  entriesOf(table, 'alert', host).flatMap(({ row, body }) => (body.says === 'alive' ? [row] : []));

const isAccused = (state: State, host: HostId, before: Seen): boolean =>
  entriesOf(state.table, 'alert', host).some(
    ({ row, body }) => row.origin !== host && body.says !== 'alive',
  ) ||
  isReturning(state, host) ||
  isTakenBack(state, host, before) ||
  hasNewEpoch(state, before) ||
  // The host has refuted since, and that voided the accusations.
  entriesOf(state.table, 'host', host).some(({ body }) => body.incarnation > (failedAt(state, host) ?? 0));

/**
 * True if the host is heard after a restart, but its record is still the old one. Until the new record comes
 * it counts as failed.
 */
function isReturning(state: State, host: HostId): boolean {
  const body = hostBody(state, host);
  const peer = state.membership.peers.get(host);
  return body !== undefined && peer !== undefined && isHostRecordOutdated(body, peer);
}

/**
 * True if an objection came in the turn of the verdict: observers object only to accusations. Older
 * objections stay and prove nothing.
 */
const isTakenBack = (state: State, host: HostId, { objections }: Seen): boolean =>
  state.membership.peers.get(host)?.stateSince === state.now &&
  objectionsFor(state, host).some((row) => !objections.has(row));

/** True if some host has taken a new epoch. Its accusations are void until it writes them again. */
const hasNewEpoch = ({ table }: State, { epochs }: Seen): boolean =>
  [...table.epochs].some(([host, epoch]) => epoch > (epochs.get(host) ?? epoch));

const failedAt = (state: State, host: HostId): number | null =>
  state.membership.peers.get(host)?.failedIncarnation ?? null;
