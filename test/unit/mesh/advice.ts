/** Reads the advice of problems as one text. */
import type { Problem } from '../../../protocol/base/contract/problems.ts';
import { fixText } from '../../../protocol/base/words/fixes.ts';
import { listProblems } from '../../../protocol/views/problems/index.ts';
import type { Host } from '../../../sim/machine/host.ts';
import { stateOf } from '../../../sim/mesh/mesh.ts';

export const fixesText = (problem: Problem | undefined): string =>
  (problem?.fixes ?? []).map(fixText).join('; ');

/**
 * Returns the cause of the problem of a task that waits for its data, what shoal does about it, and its
 * fixes.
 */
export function dataAdviceAt(host: Host): string {
  const problem = listProblems(stateOf(host)).find(({ kind }) => kind === 'waits-for-data');
  return [problem?.cause, problem?.done, fixesText(problem)].join('; ');
}
