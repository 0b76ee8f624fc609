import type { Subject } from './parse.ts';

/** The opposite of each Swarm role. A host has both roles, unless some hosts have the label `role`. */
const OTHER: Record<string, string> = { manager: 'worker', worker: 'manager' };

/** With `!=`, the host must have the opposite role. */
export const roleAskedBy = (wanted: string, isWanted: boolean): string =>
  isWanted ? wanted.toLowerCase() : (OTHER[wanted.toLowerCase()] ?? '');

export const nodeRole: Subject = {
  form: 'node.role',
  matches: (subject) => subject === 'node.role',
  value: (host, _, wanted, isWanted) =>
    host.hasRole(roleAskedBy(wanted, isWanted)) === isWanted ? wanted : '',
  words: (_, value) => `the role ${value}`,
};
