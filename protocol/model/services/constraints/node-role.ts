import type { ConstraintSubject } from './parse.ts';

/** The opposite of each Swarm role. A host has both roles, unless some hosts have the label `role`. */
const OTHER: Record<string, string> = { manager: 'worker', worker: 'manager' };

/** With `!=`, the host must have the opposite role. */
export const roleOfConstraint = (wanted: string, isWanted: boolean): string =>
  isWanted ? wanted.toLowerCase() : (OTHER[wanted.toLowerCase()] ?? '');

export const nodeRoleSubject: ConstraintSubject = {
  form: 'node.role',
  matches: (subject) => subject === 'node.role',
  value: (host, _, wanted, isWanted) =>
    host.hasRole(roleOfConstraint(wanted, isWanted)) === isWanted ? wanted : '',
  words: (_, value) => `the role ${value}`,
};
