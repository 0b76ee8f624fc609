/** No restart or rollback helps a service whose database is stopped, so the first fix starts that. */

import type { Fix, Problem } from '../../base/contract/problems.ts';
import type { State } from '../../base/state.ts';
import { shoalCommand } from '../../base/text/shell-word.ts';
import { isStopped, type Service } from '../../model/services/read.ts';
import { neededServices } from './address-health.ts';

export const startFix = ({ name }: Service): Fix => ({
  command: shoalCommand('start', name),
  does: `starts ${name}, which is stopped`,
  loses: null,
  request: { route: 'POST /start', params: {}, body: { names: [name] } },
});

export function withStoppedDependencyFirst(state: State, service: Service, problem: Problem): Problem {
  const stopped = neededServices(state, service).find((one) => one.id !== service.id && isStopped(one));
  if (!stopped) return problem;
  const start = startFix(stopped);
  return {
    ...problem,
    fixes: [start, ...(problem.fixes ?? []).filter(({ command }) => command !== start.command)],
  };
}
