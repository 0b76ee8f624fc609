import type { HostState } from '../../base/contract/api.ts';
import type { EventKind } from '../../base/event-kinds.ts';
import type { HostId } from '../../base/identity.ts';
import type { State } from '../../base/state.ts';
import { emitEvent } from './mesh-event.ts';
import { isShuttingDown } from './shutdown.ts';
import { alertsAbout, votersOn } from './verdict.ts';
import { hostBody, sortedNames } from './view.ts';

const KINDS: Partial<Record<HostState, EventKind>> = {
  suspect: 'host.suspect',
  stalled: 'host.stalled',
  'agent-down': 'host.agent-down',
  failed: 'host.failed',
  left: 'host.left',
};

/** Writes the event for a new verdict, and returns its cause in words, or null. Every observer writes its own event, and the reader merges events with the same topic. */
export function reportHostState(state: State, host: HostId, from: HostState, to: HostState): string | null {
  // A host that is heard for the first time since this agent's start is no news. Its
  // certificate reports that it joined.
  const kind = to === 'alive' && from !== 'unknown' ? 'host.back' : KINDS[to];
  const cause = causeOf(state, host, from, to);
  if (kind) emitEvent(state, { kind, host, cause, topic: `${kind}/${host}` });
  return cause;
}

function causeOf(state: State, host: HostId, from: HostState, to: HostState): string | null {
  if (to === 'alive') return from === 'suspect' ? 'it is reachable again' : `it was ${from}`;
  if (to === 'left') return null;
  if (to === 'failed' && isShuttingDown(state, host)) return 'it was shut down cleanly';
  if (to === 'agent-down' && hostBody(state, host)?.away) return 'its agent was stopped cleanly';
  const alerts = alertsAbout(state, host);
  const accusers = [...alerts].filter(([, alert]) => alert.says !== 'alive').map(([by]) => by);
  if (accusers.length === 0) return null;
  const voters = votersOn(state, host).length;
  const says = [...new Set(accusers.map((by) => alerts.get(by)?.says))].join(', ');
  const names = sortedNames(state, accusers);
  return `${says}, as reported by ${names.join(' and ')} (of ${voters} hosts that monitor it)`;
}
