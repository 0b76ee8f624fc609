/** Finds how many replicas a service can add without taking CPU or memory that a host cannot spare (rule U21). */

import { candidatesOf } from '../../../auction/candidates/candidates.ts';
import { whyNotMoveTarget } from '../../../auction/placement/balance.ts';
import { nominateAmong, reserveOpenSlots } from '../../../auction/placement/nominate.ts';
import type { State } from '../../../base/state.ts';
import { shortList } from '../../../base/text/few-of.ts';
import { hostName } from '../../../membership/verdict/view.ts';
import { numberedSlots, type Service } from '../../../model/services/read.ts';
import type { LoadReports } from './use.ts';

const MAX_NAMED_HOSTS = 3;

/** Simulates the auctions of the new slots, with the loads that the hosts have just reported. `why` says what the first slot without room lacks. */
export function roomForReplicas(
  state: State,
  service: Service,
  wanted: number,
  reports: LoadReports,
): { count: number; why: string | null } {
  const hosts = candidatesOf(state).flatMap((host) => {
    const report = reports[host.host];
    return report ? { ...host, idleNanoCpus: report.idleNanoCpus, headroomBytes: report.headroomBytes } : [];
  });
  reserveOpenSlots(state, hosts, new Set());
  const grown = { ...service, slots: numberedSlots(service.id, wanted) };
  let count = service.slots.length;
  for (const slot of grown.slots.slice(count)) {
    const before = hosts.map((host) => ({ ...host, slots: new Set(host.slots) }));
    const { expected, item, lacksMemory } = nominateAmong(state, hosts, grown, slot);
    // The winner's load has the new replica in it by now.
    const winner = hosts.find(({ host }) => host === expected);
    if (!winner || lacksMemory || winner.idleNanoCpus < 0) {
      const reasons = before.map(
        (host) =>
          `${hostName(state, host.host)}: ${whyNotMoveTarget(host, item) ?? 'its stack runs at another site'}`,
      );
      return { count, why: shortList(reasons.sort(), MAX_NAMED_HOSTS) };
    }
    count += 1;
  }
  return { count, why: null };
}
