/** Lists the risks of the mesh or of a stack: each kind once, and once more for its dismissed subjects. */
import type { Risk } from '../contract/status.ts';
import { mutesOf } from '../objects/mutes.ts';
import { isOneOff } from '../placement/one-off.ts';
import { cloneOf } from '../services/options/clone.ts';
import { fewOf } from '../shared/few-of.ts';
import type { State } from '../state.ts';
import { RISKS } from './kinds.ts';

export function listRisks(state: State, stack?: string): Risk[] {
  const mutes = mutesOf(state);
  const services = [...state.services.values()].filter(
    (one) =>
      (stack === undefined || one.stack === stack) && !isOneOff(one) && cloneOf(one.spec) === undefined,
  );
  return Object.entries(RISKS).flatMap(([kind, { subjects: find, text, fix }]) => {
    const found = [...new Set(find(state, services))].sort();
    return [...Map.groupBy(found, (subject) => mutes.has(`${kind}:${subject}`))].map(
      ([isDismissed, subjects]) => ({
        kind,
        subjects,
        fix,
        isDismissed,
        text: text(fewOf(subjects, 5), state),
      }),
    );
  });
}
