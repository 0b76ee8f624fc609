/** Commands that show slots and claims as each host sees them. */

import type { ClaimEntry } from '../../../protocol/auction/claims/order.ts';
import { compareClaims } from '../../../protocol/auction/claims/order.ts';
import { claimStatus, isClaimLost } from '../../../protocol/auction/claims/status.ts';
import { nominate } from '../../../protocol/auction/placement/nominate.ts';
import { viewSlot } from '../../../protocol/auction/slots/slots.ts';
import type { State } from '../../../protocol/base/state.ts';
import { bidDelayMs } from '../../../protocol/gossip/bid-delay.ts';
import { hostName, isDrained } from '../../../protocol/membership/verdict/view.ts';
import { stewardOf } from '../../../protocol/reconcile/containers/rollout.ts';
import { CLAIM_PHASE } from '../../../protocol/rows/records/claim.ts';
import { entriesOf } from '../../../protocol/rows/records/table.ts';
import { word } from '../parse.ts';
import {
  agreed,
  generationName,
  type Handler,
  type Session,
  serviceId,
  serviceIn,
  slotNamed,
  viewsOn,
} from '../session.ts';

export const placementCommands: Record<string, Handler> = {
  /**
   * `claims web.1`: every claim on the slot, best first, with generation, run state, term, host and standing
   */
  claims: (session, args) => {
    const slot = word(args, 0, 'a slot');
    return agreed(
      viewsOn(session, args).map(({ name, state }) => ({ name, lines: claimsIn(session, state, slot) })),
    );
  },

  /** `holder web.1`: which host holds the slot, and whether others may bid */
  holder: (session, args) => {
    const text = word(args, 0, 'a slot');
    const told = viewsOn(session, args).map((view) => {
      const { state } = view;
      const slot = slotNamed(session, state, text);
      const service = serviceIn(view, serviceId(session, text.split('.')[0] ?? ''));
      const { holder, open, blocked, nextTerm } = viewSlot(state, service, slot);
      const held = holder ? `held by ${hostName(state, holder.row.origin)}` : 'held by nobody';
      const bids = open ? `, open: the next term is ${nextTerm}` : blocked ? ', nobody may bid yet' : '';
      return { name: view.name, lines: [held + bids] };
    });
    return agreed(told);
  },

  /** `steward web`: which host drives its updates */
  steward: (session, args) => {
    const id = serviceId(session, word(args, 0, 'a service'));
    return agreed(
      viewsOn(session, args).map(({ name, state }) => ({
        name,
        lines: [hostName(state, stewardOf(state, id))],
      })),
    );
  },

  /** `nominate web.1`: whether this host bids, and how many hosts each filter refuses */
  nominate: (session, args) => {
    const text = word(args, 0, 'a slot');
    const told = viewsOn(session, args).map((view) => {
      const slot = slotNamed(session, view.state, text);
      const service = serviceIn(view, serviceId(session, text.split('.')[0] ?? ''));
      const [play] = nominate(view.state, service, [slot]);
      const refused = Map.groupBy(play?.refused ?? [], ({ filter }) => filter);
      const counts = [...refused].map(([filter, hosts]) => `, ${filter} refuses ${hosts.length}`).join('');
      const eligible = Object.keys(play?.loads ?? {}).length;
      return {
        name: view.name,
        lines: [
          `${play?.expected === view.state.self ? 'bids' : 'does not bid'}; eligible ${eligible}${counts}`,
        ],
      };
    });
    return agreed(told);
  },

  /** `bid-delay`: how long this host waits between its bid and the start, roughly */
  'bid-delay': (session, args) =>
    agreed(viewsOn(session, args).map(({ name, state }) => ({ name, lines: [coarse(bidDelayMs(state))] }))),
};

const coarse = (ms: number): string => (ms < 100 ? 'below 100 ms' : ms < 500 ? 'below 500 ms' : `${ms} ms`);

function claimsIn(session: Session, state: State, text: string): string[] {
  const entries = entriesOf(state.table, 'claim', slotNamed(session, state, text)).toSorted(compareClaims);
  const service = serviceId(session, text.split('.')[0] ?? '');
  const lines = entries.map((entry) => {
    const { row, body } = entry;
    const run = Object.entries(CLAIM_PHASE).find(([, value]) => value === body.run)?.[0];
    const standing = body.run === CLAIM_PHASE.released ? '' : ` ${statusWord(state, entry)}`;
    return `${hostName(state, row.origin)} ${generationName(session, service, row.group)} ${run} term ${body.term}${standing}`;
  });
  return lines.length > 0 ? lines : ['none'];
}

function statusWord(state: State, entry: ClaimEntry): string {
  if (claimStatus(state, entry).counts) return isDrained(state, entry.row.origin) ? 'leaving' : 'live';
  return isClaimLost(state, entry) ? 'masked' : 'blocked';
}
