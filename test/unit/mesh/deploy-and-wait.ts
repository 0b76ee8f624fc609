/** The wait of a deploy, against a simulated mesh. */

import { endNotes } from '../../../cli/base/words/end-notes.ts';
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import type { State } from '../../../protocol/base/state.ts';
import { pairSpecsWithResults } from '../../../protocol/base/wait/standing.ts';
import { createDeployWait, type WaitLimits, type WaitSnapshot } from '../../../protocol/base/wait/waiting.ts';
import { listServices } from '../../../protocol/views/queries/services.ts';
import { serviceTasks } from '../../../protocol/views/queries/tasks.ts';
import { withReleaseOutcome } from '../../../protocol/views/release/outcome.ts';
import { alive, type Mesh, runFor, stateOf } from '../../../sim/mesh/mesh.ts';
import { release } from './releases.ts';

export const lookAt = (state: State): WaitSnapshot => ({
  services: listServices(state).map((info) => withReleaseOutcome(state, info)),
  tasks: [...state.services.values()].flatMap((one) => serviceTasks(state, one)),
  ageOf: (time) => state.wall - Date.parse(time),
});

/** Deploys and waits as the command line does. `meanwhile` runs after the first look. */
export function deployAndWait(
  mesh: Mesh,
  specs: ServiceSpec[],
  limits: WaitLimits = {},
  meanwhile = () => {},
) {
  const host = alive(mesh)[0]!;
  const from = mesh.world.now;
  const wanted = pairSpecsWithResults(specs, release(mesh, host, specs, limits.monitorMs));
  const judgeNow = createDeployWait(wanted, limits);
  for (let looks = 0; ; looks++) {
    const { standings, isOver } = judgeNow(mesh.world.now, lookAt(stateOf(host)));
    const seconds = (mesh.world.now - from) / 1000;
    if (isOver)
      return {
        isGood: standings.every(({ isDone }) => isDone),
        seconds,
        text: JSON.stringify(standings),
        notes: endNotes(wanted, standings),
      };
    if (looks === 0) meanwhile();
    runFor(mesh, 250);
  }
}
