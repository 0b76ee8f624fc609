/** Draws sequences of steps for which the law names the outcome. They are plain data, to be cut by hand. */

import { createRandom, hash32, type Random, randomBelow } from '../../../protocol/base/random.ts';
import { pick } from '../../../sim/run/event.ts';
import { imageOf } from './files.ts';
import {
  ACCIDENTS,
  after,
  EDITS,
  type Edit,
  firstStack,
  frontOf,
  isUpset,
  type Sequence,
  type Stack,
  type Step,
} from './oracle.ts';

const MAX_STEPS = 8;
const COMMANDS = [
  'file',
  'file',
  'file',
  'file',
  'file',
  'file',
  'only',
  'update',
  'update',
  'restart',
  'secret set',
  'rollback',
  'rollback',
  'stack rollback',
  'stack rollback',
  'docker',
  'scale',
  'stop',
] as const;
const FLAWS: NonNullable<Step['flaw']>[] = [
  ['web', 'crash'],
  ['web', 'late crash'],
  ['web', 'status 500'],
  ['web', 'no host'],
  ['worker', 'crash'],
  ['migrate', 'crash'],
  ['db', 'crash'],
  ['files', 'crash'],
];
const IMAGE_EDITS = {
  web: 'image',
  app: 'image',
  worker: 'worker',
  migrate: 'migration',
  db: 'database',
  files: 'new service',
} as const;

function anyStep(random: Random): Step {
  const command = pick(random, COMMANDS);
  const step: Step = { command, thenReboots: randomBelow(random, 4) === 0 };
  if (command === 'scale' || command === 'stop') return step;
  const flaw = randomBelow(random, 2) === 0 ? pick(random, FLAWS) : undefined;
  if (command === 'docker') return { ...step, edits: ['image'] };
  if (command === 'stack rollback') return step;
  if (command !== 'file' && command !== 'only' && command !== 'update')
    return flaw ? { ...step, flaw: ['web', 'crash'] } : step;
  const edits = new Set<Edit>(flaw ? [IMAGE_EDITS[flaw[0]]] : []);
  if (command === 'update' && !flaw)
    edits.add(pick(random, ['image', 'image', 'worker', 'database'] as const));
  if (command !== 'update')
    for (let left = randomBelow(random, 3) + Number(!flaw); left > 0; left--)
      edits.add(pick(random, ['image', ...Object.keys(EDITS)] as Edit[]));
  if (flaw) step.flaw = flaw;
  if (randomBelow(random, 2) === 0) step.accident = pick(random, ACCIDENTS);
  return { ...step, edits: [...edits] };
}

/** Leaves out the deploys whose outcome depends on the order of events, or which the law leaves open. */
function isClearDeploy(stack: Stack, step: Step): boolean {
  const { command, edits = [], flaw, accident } = step;
  const has = (...some: Edit[]): boolean => some.some((edit) => edits.includes(edit));
  const touchesData = has('database', 'migration');
  const addsService = has('new service', 'rename');
  return ![
    command === 'update' && (has('migration', 'new service') || flaw?.[1] === 'no host'),
    command === 'only' && (addsService || flaw?.[0] === 'worker' || edits.join() === 'worker'),
    command !== 'update' && command !== 'docker' && stack.lists.migrate!.at(-1)!.flaw && !has('migration'),
    has('new service') && (stack.lists.files || stack.trying.length > 0 || isUpset(step)),
    has('rename') && stack.lists.app,
    touchesData && (isUpset(step) || (flaw && addsService)),
    flaw?.[0] === 'db' && edits.length > 1,
    // A front page at a new address has never worked.
    flaw?.[1] === 'status 500' &&
      (has('domain', 'published port', 'container port', 'rename') || isUpset(step)),
    (accident === 'overlap' || accident === 'rival') && (flaw || !has('image') || addsService),
    accident === 'overlap' && (touchesData || has('container port')),
  ].some(Boolean);
}

function isClear(stack: Stack, step: Step, earlier: Step[], isLast: boolean): boolean {
  const { command, flaw } = step;
  const front = frontOf(stack.lists);
  const [serving, before] = stack.lists[front]!.toReversed().map((one) => imageOf(front, one));
  // Docker's clients bring their own failure action.
  if (flaw && command !== 'file' && earlier.some((one) => one.command === 'docker')) return false;
  // A task that has stopped waits for the migration before it starts again.
  if (command === 'stop') return !stack.lists.migrate!.at(-1)!.flaw;
  if (command === 'stack rollback') return stack.lastFile !== null;
  if (command !== 'rollback') return !step.edits || isClearDeploy(stack, step);
  if (flaw) return isLast && !stack.isUndone && before !== undefined && before !== serving;
  return stack.isUndone || before !== undefined;
}

export function sequenceOf(seed: number): Sequence {
  const random = createRandom(hash32(`deploys ${seed}`));
  const action = pick(random, ['rollback', 'rollback', undefined] as const);
  const length = 2 + randomBelow(random, MAX_STEPS - 1);
  const steps: Step[] = [];
  let stack = firstStack(action);
  while (steps.length < length) {
    const last = steps.at(-1);
    let step = anyStep(random);
    if (last?.command === 'stop') step = { command: 'start' };
    else if (last?.command === 'secret set' && last.flaw) step = { command: 'secret set' };
    else if (!isClear(stack, step, steps, steps.length === length - 1)) continue;
    steps.push(step);
    stack = after(stack, step, steps.length, !step.flaw);
    // The next steps must fit both verdicts.
    if (isUpset(step) && step.edits?.includes('rename')) break;
  }
  return { seed, action, steps };
}
