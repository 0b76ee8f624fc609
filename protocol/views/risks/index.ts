/** Lists the risks of the mesh or of a stack: each kind once, and once more for its dismissed subjects. */

import type { Risk } from '../../base/contract/status.ts';
import type { State } from '../../base/state.ts';
import { shortList } from '../../base/text/few-of.ts';
import { mutesOf } from '../../model/objects/mutes.ts';
import { clonedFrom } from '../../model/services/options/clone.ts';
import { isOneOff } from '../../model/services/parts.ts';
import { RISKS } from './kinds.ts';

export function listRisks(state: State, stack?: string): Risk[] {
  const mutes = mutesOf(state);
  const services = [...state.services.values()].filter(
    (one) =>
      (stack === undefined || one.stack === stack) && !isOneOff(one) && clonedFrom(one.spec) === undefined,
  );
  return Object.entries(RISKS).flatMap(([kind, { subjects: find, text, fix }]) => {
    const found = [...new Set(find(state, services))].sort();
    return [...Map.groupBy(found, (subject) => mutes.has(`${kind}:${subject}`))].map(
      ([isDismissed, subjects]) => ({
        kind,
        subjects,
        fix: typeof fix === 'string' ? fix : fix(subjects, state),
        isDismissed,
        text: text(shortList(subjects, 5), state, subjects),
      }),
    );
  });
}
