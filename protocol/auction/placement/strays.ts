/**
 * Finds the replicas that run at another site than their stack, and the hosts to which they could return
 * (rule C63).
 */

import { REBALANCE_LABEL } from '../../base/formats/labels.ts';
import type { HostId } from '../../base/identity.ts';
import type { Slot } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { confirmedSiteOf } from '../../membership/verdict/sites.ts';
import type { Service } from '../../model/services/read.ts';
import { eligibleHosts } from '../candidates/candidates.ts';
import type { ClaimEntry } from '../claims/order.ts';
import { viewSlot } from '../slots/slots.ts';
import { whyTaskCannotMove } from './misplaced.ts';

interface Stray {
  claim: ClaimEntry;
  /** another host has begun to replace it */
  isUnderWay: boolean;
  /** why it never returns by itself, or null */
  stays: string | null;
}

export function strayReplicas(state: State, service: Service, site: string, slots = service.slots): Stray[] {
  const optOut = service.spec.Labels?.[REBALANCE_LABEL] === 'false' ? 'it has `rebalance: false`' : null;
  return slots.flatMap((slot) => {
    const { holder, leaving } = viewSlot(state, service, slot);
    const claim = leaving.find(({ body }) => body.placed === 'leaves') ?? holder;
    if (!claim || claim.body.finished || confirmedSiteOf(state, claim.row.origin) === site) return [];
    const isUnderWay = holder !== undefined && holder !== claim;
    return { claim, isUnderWay, stays: whyTaskCannotMove(state, service, slot) ?? optOut };
  });
}

/** Lists the hosts of a site that could start the task now. */
export function eligibleHostsAtSite(state: State, service: Service, slot: Slot, site: string): HostId[] {
  return eligibleHosts(state, service, slot)
    .filter((one) => one.site === site && !one.quarantine.has(service.id))
    .map(({ host }) => host);
}
