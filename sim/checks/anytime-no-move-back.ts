import type { Millis } from '../../protocol/base/time.ts';
import { type Check, remembering } from './check.ts';
import { steadyMs } from './steady.ts';

/** By slot, source and target: the time of the last move, and the operators' rows until then. */
const moves = remembering(() => new Map<string, { at: Millis; orders: string }>());
/** The containers that were handed over. Their claims may be written again. */
const handedOver = remembering(() => new Set<string | null>());

/** A cause is a fault, a repair, a command, or the share of a host that has arrived. */
export const noMoveBack: Check = {
  name: 'no task moves back without a new cause',
  when: 'anytime',
  source: 'rule C42',
  look: () => [],
  wrote: (mesh, memory, { host, state, claims }) =>
    claims.flatMap(({ row, body: { reason, container } }) => {
      if (reason?.kind !== 'moved' || handedOver(memory).has(container)) return [];
      handedOver(memory).add(container);
      const { now } = mesh.world;
      const orders = [...mesh.acknowledged.values()].map(({ hlc }) => hlc).join();
      moves(memory).set(`${row.id} ${row.origin} ${reason.to}`, { at: now, orders });
      const arrival = moves(memory).get(`${row.id} ${reason.to} ${row.origin}`);
      const hasNoCause = arrival?.orders === orders && steadyMs(mesh, memory) >= now - arrival.at;
      const isShare = state.local.rebalancing.arrivals.newcomers.has(reason.to);
      return hasNoCause && !isShare ? `${host.name} gives ${row.id} back` : [];
    }),
};
