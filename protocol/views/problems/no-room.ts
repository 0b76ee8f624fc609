/** After the loss of one more host, a task would find no room. A duty finds that out, while the mesh has a target of alerts. */

import type { State } from '../../base/state.ts';
import { list, nullable, object, text } from '../../base/wire/shape.ts';
import { type Remembered, readDuty } from '../../rows/records/duty.ts';
import type { ServiceReport } from '../queries/services.ts';
import { type Check, shoal } from './finding.ts';
import { meshWithTargets } from './targets.ts';

export const MAX_SHORTAGES = 50;
export const SHORTAGE_LENGTH = 200;

const words = text(SHORTAGE_LENGTH);
/** `service`: its id; `host`: the name of the host whose loss would leave the task without room */
const shortage = object({ service: text(80), task: words, host: words, why: nullable(words) });
export type Shortage = ReturnType<typeof shortage>;

export const SHORTAGES: Remembered<Shortage[]> = { type: 'room', shape: list(shortage, MAX_SHORTAGES) };

/** Reads the shortages once, and returns the check for all services. */
export function noRoom(state: State): Check<ServiceReport> {
  const all = meshWithTargets(state).flatMap((mesh) => readDuty(state.table, SHORTAGES, mesh)?.memory ?? []);
  return (_, { service }) => {
    const found = all.find((one) => one.service === service.id);
    if (!found) return null;
    return {
      kind: 'no-room',
      severity: 'warning',
      text: `${found.task} would find no host to run on if ${found.host} failed`,
      cause: found.why,
      done: null,
      command: shoal('whatif', '--lose', found.host),
    };
  };
}
