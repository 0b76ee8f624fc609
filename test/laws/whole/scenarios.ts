/** Draws the scenarios of the law. A scenario is plain data, so a failed one can be made smaller by hand. */

import { createRandom, hash32, type Random, randomBelow } from '../../../protocol/base/random.ts';
import { pick } from '../../../sim/run/event.ts';
import { EDITS, type Edit, VISIBLE_EDITS } from './edits.ts';

const STARTS = ['well', 'well', 'host down', 'slow host', 'new host', 'failed release'] as const;
const FAILURES = ['crash', 'crash', 'migration', 'constraint', 'reservation'] as const;
const ACTIONS = ['default', 'pause', 'rollback', 'rollback', 'continue'] as const;
const ACCIDENTS = ['none', 'none', 'reboot', 'host lost', 'partition'] as const;
const ENDINGS = [
  'advised rollback',
  'advised rollback',
  'stack rollback',
  'detached rollback',
  'service rollback',
  'second bad file',
  'same file',
  'update',
  'fix',
] as const;

export type Failure = (typeof FAILURES)[number] | 'none';
export type Accident = (typeof ACCIDENTS)[number];
export type Ending = (typeof ENDINGS)[number];

export interface Scenario {
  seed: number;
  hosts: number;
  start: (typeof STARTS)[number];
  /** names of edits */
  edits: string[];
  failure: Failure;
  action: (typeof ACTIONS)[number];
  accident: Accident;
  /** time from the deploy's first request; null: the accident comes after the command has ended */
  accidentAfterMs: number | null;
  ending: Ending;
  /** the second bad file, if that is the ending */
  second?: { edits: string[]; failure: Failure };
}

const fits = (edit: Edit, others: readonly Edit[]): boolean =>
  others.every((other) => other !== edit && !other.groups?.some((group) => edit.groups?.includes(group)));

function withAnother(random: Random, edits: readonly Edit[]): Edit[] {
  const fitting = pick(random, [VISIBLE_EDITS, EDITS]).filter((edit) => fits(edit, edits));
  return [...edits, pick(random, fitting)];
}

const namesOf = (edits: readonly Edit[]): string[] => edits.map(({ name }) => name);

/** A deploy is refused if its constraint rules out the host with the data of a renamed service. */
const possibleFailure = (failure: Failure, edits: readonly Edit[]): Failure =>
  failure === 'constraint' && namesOf(edits).includes('rename with a volume') ? 'crash' : failure;

export function scenarioOf(seed: number): Scenario {
  const random = createRandom(hash32(`whole releases ${seed}`));
  // The seeds take the visible edits in turn, so that few seeds have many of them.
  let edits = [VISIBLE_EDITS[seed % VISIBLE_EDITS.length]!];
  for (let more = randomBelow(random, 3); more > 0; more--) edits = withAnother(random, edits);
  const start = pick(random, STARTS);
  const scenario: Scenario = {
    seed,
    hosts: start === 'host down' ? 3 : pick(random, [2, 2, 3]),
    start,
    edits: namesOf(edits),
    failure: possibleFailure(pick(random, [...FAILURES, 'none']), edits),
    action: pick(random, ACTIONS),
    accident: pick(random, ACCIDENTS),
    accidentAfterMs: pick(random, [null, null, 500, 3_000, 6_000]),
    ending: pick(random, ENDINGS),
  };
  if (scenario.ending !== 'second bad file') return scenario;
  // It takes some edits of the first bad file back, and adds one.
  const later = withAnother(random, edits).filter(
    (edit) => !edits.includes(edit) || randomBelow(random, 3) > 0,
  );
  return {
    ...scenario,
    second: { edits: namesOf(later), failure: possibleFailure(pick(random, FAILURES), [...edits, ...later]) },
  };
}
