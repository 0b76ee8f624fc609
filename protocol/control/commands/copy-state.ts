/** Copies the state, so that a command can be tried on it. */
import type { State } from '../../base/state.ts';
import { copyTable } from '../../rows/records/table.ts';

/** Copies every part of the state that commands and placement change. */
export const copyState = (state: State): State => ({
  ...state,
  meta: { ...state.meta },
  random: { ...state.random },
  table: copyTable(state.table),
  gossip: { ...state.gossip, outbox: new Map() },
  membership: { ...state.membership },
  services: new Map(state.services),
  atRest: new Map(),
  order: {
    statuses: new Map(state.order.statuses),
    releases: new Map(state.order.releases),
    judging: { services: new Set(), progressAt: new Map(), served: new Set(), nextAt: 0 },
    healthyAt: new Map(state.order.healthyAt),
    dependants: new Map([...state.order.dependants].map(([name, ids]) => [name, new Set(ids)])),
  },
  openSlots: new Map(state.openSlots),
  fallbackTimers: new Map(),
  dirty: { services: new Set(), slots: new Set(), objects: [], all: false, view: false, works: false },
  timers: new Map(),
  out: { put: new Map(), remove: new Set(), mustPersist: false, written: [], effects: [] },
});
