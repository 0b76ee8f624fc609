/** Takes this host out of its mesh. The last live host needs `force`, since the mesh ends with it. */

import type { Failure } from '../../../base/contract/errors.ts';
import { failure } from '../../../base/failures/errors.ts';
import type { Command } from '../../../base/input.ts';
import type { State } from '../../../base/state.ts';
import { hostBody, hostName, liveHosts, presentHosts } from '../../../membership/verdict/view.ts';
import { isWorker } from '../../../rows/records/member.ts';
import { writeRow } from '../../../rows/records/write.ts';
import { failoverLostOnLeaveNotes } from '../../../views/risks/failover.ts';

const MAX_NAMED = 3;

export function leaveMesh(
  state: State,
  { force, withdrawn }: Extract<Command, { command: 'leave' }>,
): { left: true; notes?: string[] } | Failure {
  const body = hostBody(state, state.self);
  if (!body) return failure('NOT_A_MEMBER', 'this host is not a member of a mesh');
  const loss = force ? null : lossOf(state);
  if (loss !== null) {
    return failure(
      'BAD_REQUEST',
      `${body.name} ${loss}; \`shoal backup\` keeps a copy, \`shoal leave --force\` leaves anyway`,
    );
  }
  const notes = failoverLostOnLeaveNotes(state, [state.self]);
  writeRow(state, 'host', state.self, 'self', { ...body, left: true, withdrawn });
  return notes.length > 0 ? { left: true, notes } : { left: true };
}

export function onlyWorkersWarnings(state: State): string[] {
  const others = liveHosts(state).filter((host) => host !== state.self);
  const isOperator = (host: string): boolean => !isWorker(state.table, host);
  if (!isOperator(state.self) || others.length === 0 || others.some(isOperator)) return [];
  const name = hostName(state, state.self);
  return [
    `only workers are alive without ${name}, and they cannot deploy, add hosts or renew certificates: add an operator with \`shoal host add USER@HOST\` before the last one leaves`,
  ];
}

/** Describes what would be lost if this host left; null while another host is alive. */
function lossOf(state: State): string | null {
  if (liveHosts(state).some((host) => host !== state.self)) return null;
  const silent = presentHosts(state).filter((host) => host !== state.self);
  const services = [...state.services.values()].map(({ name }) => name).sort();
  const what = services.length === 0 ? 'the mesh' : `the mesh and ${listed(services, 'service')}`;
  if (silent.length === 0) return `is the last host: ${what} would be lost with it`;
  const others = listed(
    silent.map((host) => hostName(state, host)),
    'host',
  );
  return `is the last host alive: ${what} would be gone until ${others} came back, and changes made in the meantime would be lost`;
}

/** `service web`, `5 services (api, db, web ...)`. */
function listed(names: string[], noun: string): string {
  if (names.length === 1) return `${noun} ${names[0]}`;
  const more = names.length > MAX_NAMED ? ' ...' : '';
  return `${names.length} ${noun}s (${names.slice(0, MAX_NAMED).join(', ')}${more})`;
}
