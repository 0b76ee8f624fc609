import type { HostId } from '../../protocol/base/identity.ts';
import type { State } from '../../protocol/base/state.ts';
import { currentObservers } from '../../protocol/membership/verdict/observers.ts';
import { isHostRecordOutdated, votesAbout } from '../../protocol/membership/verdict/verdict.ts';
import { hostBody, hostState } from '../../protocol/membership/verdict/view.ts';
import type { VoteBody } from '../../protocol/rows/records/alert.ts';
import { rowKey } from '../../protocol/rows/records/row.ts';
import { entriesOf } from '../../protocol/rows/records/table.ts';
import type { Host } from '../machine/host.ts';
import { type Mesh, stateOf } from '../mesh/mesh.ts';
import { type Check, type Memory, remembering } from './check.ts';
import { begun, wasDoubled } from './truth.ts';

/** By failed host, the objections that were held when it was first seen as failed. */
const recall = remembering(() => new WeakMap<State, Map<HostId, ReadonlyMap<HostId, VoteBody>>>());

/**
 * A failed host counts as back only with the record of its present boot. The containers in its old record
 * have ended.
 */
export const returnHasRecord: Check = {
  name: 'a failed host is back only with its new record',
  when: 'anytime',
  source: 'rule V9',
  look: (mesh, memory) => begun(mesh).flatMap(({ host, state }) => judge(mesh, memory, host, state)),
  // Check at each write too: an observer may object as soon as it hears the host again.
  wrote: (mesh, memory, { host, state }) => judge(mesh, memory, host, state),
};

function judge(mesh: Mesh, memory: Memory, host: Host, state: State): string[] {
  const failed = recall(memory).get(state) ?? new Map<HostId, ReadonlyMap<HostId, VoteBody>>();
  recall(memory).set(state, failed);
  return mesh.hosts.flatMap((other) => {
    const seen = hostState(state, other.id);
    const before = failed.get(other.id);
    if (seen !== 'failed' && before === undefined) return [];
    const isBack = before !== undefined && seen === 'alive' && !isVerdictVoid(state, other.id, before);
    if (seen === 'failed') failed.set(other.id, before ?? objectionsFor(state, other.id));
    else failed.delete(other.id);
    // If the record came in this turn, as after a stall, news of a later boot may have followed it.
    const isOld =
      isBack && !wasDoubled(mesh, other.id) && isStored(host, state, other) && hasOlderRecord(state, other);
    return isOld ? [`${host.name} counts ${other.name} as back by the record of an earlier boot`] : [];
  });
}

const objectionsFor = (state: State, host: HostId): ReadonlyMap<HostId, VoteBody> =>
  new Map([...votesAbout(state, host)].filter(([, { says }]) => says === 'alive'));

/**
 * True if the verdict ended without a return: an old objection counts again, because its observer is heard
 * again. Nobody has heard of a later boot.
 */
function isVerdictVoid(state: State, host: HostId, before: ReadonlyMap<HostId, VoteBody>): boolean {
  const [record, peer] = [hostBody(state, host), state.membership.peers.get(host)];
  if (!record || !peer || isHostRecordOutdated(record, peer)) return false;
  const alerts = votesAbout(state, host);
  return currentObservers(state, host).some(
    (by) => by !== state.self && before.has(by) && alerts.get(by) === before.get(by),
  );
}

function isStored({ disk }: Host, { table }: State, { id }: Host): boolean {
  const row = entriesOf(table, 'host', id)[0]?.row;
  return row !== undefined && disk.rows.get(rowKey(row))?.seq === row.seq;
}

/**
 * True if the record is of an earlier boot. After a lost store nobody can tell if the host was not heard yet,
 * or if its new incarnation happens to equal the old one.
 */
function hasOlderRecord(state: State, other: Host): boolean {
  const record = hostBody(state, other.id);
  if (!record || !other.agent || record.boot === `${other.name}-boot-${other.boots}`) return false;
  // Compare the incarnation that was heard: the host may have raised it since, on hearing its old record.
  const heardAt = state.membership.peers.get(other.id)?.heardIncarnation ?? 0;
  if (other.disk.setbacks > 0 && (heardAt === 0 || heardAt === record.incarnation)) return false;
  return stateOf(other).membership.incarnation !== record.incarnation;
}
