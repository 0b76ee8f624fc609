import type { Subject } from './parse.ts';

/** The opposite of each Swarm role. A host has both roles, unless some hosts have the label `role`. */
const OTHER: Record<string, string> = { manager: 'worker', worker: 'manager' };

export const nodeRole: Subject = {
  form: 'node.role',
  matches: (subject) => subject === 'node.role',
  // With `!=`, the host must have the opposite role.
  value: (host, _, wanted, isWanted) => {
    const role = isWanted ? wanted : (OTHER[wanted.toLowerCase()] ?? '');
    return host.hasRole(role.toLowerCase()) === isWanted ? wanted : '';
  },
  words: (_, value) => `the role ${value}`,
};
