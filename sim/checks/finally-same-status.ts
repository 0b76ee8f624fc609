import { listProblems } from '../../protocol/views/problems/index.ts';
import type { Host } from '../machine/host.ts';
import { alive, stateOf } from '../mesh/mesh.ts';
import type { Check } from './check.ts';

/** At rest, all hosts agree whether all is well, and on the problems of each host. */
export const sameStatus: Check = {
  name: 'all hosts give the same status',
  when: 'finally',
  source: 'rule V36',
  look: (mesh) => {
    const groups = Map.groupBy(alive(mesh), statusOf);
    if (groups.size <= 1) return [];
    return [[...groups].map(([status, [host]]) => `${host?.name}: ${status}`).join('; ')];
  },
};

function statusOf(host: Host): string {
  // Only upgraded hosts report an unfinished upgrade (rule K6).
  const problems = listProblems(stateOf(host)).filter(
    ({ kind, mutedUntil }) => kind !== 'host-too-old' && mutedUntil === undefined,
  );
  if (problems.length === 0) return 'all is well';
  const ofHosts = problems.filter(({ subject }) => subject.type === 'host');
  return ofHosts.map(({ kind, subject }) => `${kind} ${subject.name}`).join(', ') || 'other problems';
}
