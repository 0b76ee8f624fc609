/**
 * After the loss of one more host, a task would find no room. A duty finds that out, while the mesh has a
 * target of alerts.
 */

import type { State } from '../../base/state.ts';
import { shoalCommand } from '../../base/text/shell-word.ts';
import { list, nullable, object, text } from '../../base/wire/shape.ts';
import { liveHosts } from '../../membership/verdict/view.ts';
import { type DutyMemorySpec, readDuty } from '../../rows/records/duty.ts';
import type { ServiceReport } from '../queries/services.ts';
import type { ProblemCheck } from './finding.ts';
import { meshSubjectIfAlerting } from './targets.ts';

export const MAX_SHORTAGES = 50;
export const MAX_SHORTAGE_TEXT_LENGTH = 200;

const words = text(MAX_SHORTAGE_TEXT_LENGTH);
/** `service`: its id; `host`: the name of the host whose loss would leave the task without room */
const shortage = object({ service: text(80), task: words, host: words, why: nullable(words) });
export type SpareCapacityShortage = ReturnType<typeof shortage>;

export const SPARE_CAPACITY_MEMORY: DutyMemorySpec<SpareCapacityShortage[]> = {
  type: 'room',
  shape: list(shortage, MAX_SHORTAGES),
};

/** Reads the shortages once, and returns the check for all services. */
export function noSpareCapacityCheck(state: State): ProblemCheck<ServiceReport> {
  const all = meshSubjectIfAlerting(state).flatMap(
    (mesh) => readDuty(state.table, SPARE_CAPACITY_MEMORY, mesh)?.memory ?? [],
  );
  return (_, { service }) => {
    const found = all.find((one) => one.service === service.id);
    // The loss of the last host needs no warning.
    if (!found || liveHosts(state).length < 2) return null;
    return {
      kind: 'no-room',
      severity: 'warning',
      text: `${found.task} would find no host to run on if ${found.host} failed`,
      cause: found.why,
      done: null,
      command: shoalCommand('whatif', '--lose', found.host),
    };
  };
}
