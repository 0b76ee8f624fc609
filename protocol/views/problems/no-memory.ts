/** A host has been short of memory for long, or its kernel has begun to kill processes (rule V37). */

import { reservesCapacity } from '../../auction/candidates/candidates.ts';
import { taskName } from '../../auction/slots/task-name.ts';
import type { HostId } from '../../base/identity.ts';
import type { State } from '../../base/state.ts';
import { formatBytes } from '../../base/text/bytes.ts';
import { shoalCommand } from '../../base/text/shell-word.ts';
import { isOutOfMemory } from '../../membership/verdict/condition.ts';
import { claimsOfHost } from '../../membership/verdict/endpoints.ts';
import { hostName, presentHosts } from '../../membership/verdict/view.ts';
import type { ProblemCheck } from './finding.ts';

const MAX_NAMED = 3;

function largestTasks(state: State, host: HostId): string | null {
  const largest = claimsOfHost(state, host)
    .filter((claim) => reservesCapacity(state, claim))
    .flatMap(({ row, body }) =>
      body.usedBytes ? { name: taskName(state, row.id), used: body.usedBytes } : [],
    )
    .sort((a, b) => b.used - a.used || (a.name < b.name ? -1 : 1))
    .slice(0, MAX_NAMED)
    .map(({ name, used }) => `${name} (up to ${formatBytes(used)})`);
  if (largest.length === 0) return null;
  return `its largest ${largest.length === 1 ? 'task is' : 'tasks are'} ${largest.join(', ')}`;
}

export const hostMemoryProblem: ProblemCheck<HostId> = (state, host) => {
  if (!isOutOfMemory(state, host)) return null;
  const done =
    presentHosts(state).length > 1
      ? 'shoal prefers other hosts for new tasks, and moves none'
      : 'shoal stops nothing';
  return {
    kind: 'no-memory',
    severity: 'warning',
    text: `${hostName(state, host)} is running out of memory`,
    cause: largestTasks(state, host),
    done: `${done}; this clears five minutes after memory is available again`,
    command: shoalCommand('top'),
  };
};
