import type { State } from '../../protocol/base/state.ts';
import type { Millis } from '../../protocol/base/time.ts';
import { hostBody, hostState } from '../../protocol/membership/verdict/view.ts';
import { blockOfHost } from '../../protocol/model/leases.ts';
import { CLAIM_PHASE } from '../../protocol/rows/records/claim.ts';
import { entriesOf, rowIds } from '../../protocol/rows/records/table.ts';
import { type Check, remembering } from './check.ts';
import { overdue } from './steady.ts';
import { begun } from './truth.ts';

const recall = remembering(() => new Map<string, Millis>());

/**
 * Within a second of the news that a task or its host is gone, the kernel leads no port and no domain there.
 */
export const portsLeadToTasks: Check = {
  name: 'no port leads to a task that was reported gone',
  when: 'anytime',
  source: 'rules E3, E5',
  look: (mesh, memory) => {
    const wrong = begun(mesh).flatMap(({ host, state }) => {
      const { entries = [], backends = [] } = host.agent?.process.ports ?? {};
      const led = [...entries, ...backends].flatMap(({ to }) => to);
      // A removed host has no lease, and so no plan. With a full disk it cannot leave either (rule V19).
      const isStranded = host.disk.isFull && blockOfHost(state, state.self) === undefined;
      // Nor has a host that has left, for the moment until its agent ends.
      const hasLeft = hostBody(state, state.self)?.left === true;
      if (led.length === 0 || isStranded || hasLeft) return [];
      const reported = reportedIn(state);
      const gone = led.filter((address) => !reported.has(address));
      return gone.map((address) => `${host.name} leads a port to ${address}, which is gone`);
    });
    return overdue(mesh, memory, recall(memory), wrong, 1_000);
  },
};

/** Addresses of the tasks that run, as far as this host has heard. */
const reportedIn = (state: State): Set<string | null> =>
  new Set(
    rowIds(state.table, 'claim')
      .flatMap((slot) => entriesOf(state.table, 'claim', slot))
      .filter(
        ({ row, body }) =>
          body.run >= CLAIM_PHASE.started && !body.finished && hostState(state, row.origin) !== 'failed',
      )
      .map(({ body }) => body.address),
  );
