import type { HostId } from '../../protocol/base/identity.ts';
import type { State } from '../../protocol/base/state.ts';
import type { Millis } from '../../protocol/base/time.ts';
import { entriesOf } from '../../protocol/rows/records/table.ts';
import { type Check, remembering } from './check.ts';
import { overdue, sidesOf } from './steady.ts';
import { begun } from './truth.ts';

const recall = remembering(() => new Map<string, Millis>());
/** Time to make links again, to compare digests, and to notice a lost store. */
const HEARD_MS = 15_000;

/**
 * Hosts that reach each other hold the newest record of each. No host is ignored because of what it wrote
 * before its store was lost.
 */
export const newestRecordsHeld: Check = {
  name: 'all hosts hold the newest record of each host',
  when: 'anytime',
  source: 'rule R5',
  look: (mesh, memory) => {
    const sides = sidesOf(mesh, memory);
    const all = begun(mesh).filter(
      ({ host, state }) => host.hasJoined && sides.has(host.id) && state.commands.readOnly === null,
    );
    const wrong = all.flatMap(({ host, state }) => {
      const said = recordOf(state, host.id);
      return all
        .filter((other) => other.host !== host && sides.get(other.host.id) === sides.get(host.id))
        .filter((other) => recordOf(other.state, host.id) !== said)
        .map((other) => `${other.host.name} does not hold the newest record of ${host.name}`);
    });
    return overdue(mesh, memory, recall(memory), wrong, HEARD_MS);
  },
};

/** Epoch and sequence of the host's record as this state holds it. */
function recordOf(state: State, host: HostId): string {
  const [entry] = entriesOf(state.table, 'host', host);
  return entry ? `${entry.row.epoch}.${entry.row.seq}` : 'none';
}
