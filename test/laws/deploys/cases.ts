/** The smallest sequence for each kind of outcome. */

import type { Edit, Sequence, Step } from './oracle.ts';

const file = (edits: Edit[], more: Partial<Step> = {}): Step => ({ command: 'file', edits, ...more });
const byDefault = (...steps: Step[]): Sequence => ({ steps });
const withRollback = (...steps: Step[]): Sequence => ({ action: 'rollback', steps });

const CRASH: Partial<Step> = { flaw: ['web', 'crash'] };
const LATE_CRASH: Partial<Step> = { flaw: ['web', 'late crash'] };
const FAILED_MIGRATION: Partial<Step> = { flaw: ['migrate', 'crash'] };
const UPDATE: Step = { command: 'update', edits: ['image'] };
const ROLLBACK: Step = { command: 'rollback' };
const STACK_ROLLBACK: Step = { command: 'stack rollback' };

// biome-ignore format: one case a line
export const CASES = {
  'a late crash with failure_action: rollback': withRollback(file(['image'], LATE_CRASH), ROLLBACK),
  'a late crash': byDefault(file(['image'], LATE_CRASH)),
  'a crash after a migration': withRollback(file(['image', 'worker', 'migration'], CRASH), STACK_ROLLBACK),
  'a rollback to a release that no longer works': byDefault(UPDATE, { ...ROLLBACK, ...CRASH }),
  'an unwatched crash that leaves a network': withRollback(file(['image', 'network'], { ...LATE_CRASH, accident: 'no watcher' })),
  'an unwatched rename': byDefault(file(['rename'], { accident: 'no watcher' })),
  'a rename whose judge dies': byDefault(file(['rename'], { accident: 'dead judge' })),
  'a dropped network whose judge dies': byDefault(file(['image', 'network'], { accident: 'dead judge' })),
  'a front page that answers 500': withRollback(file(['image'], { flaw: ['web', 'status 500'] })),
  'a worker that crashes beside a sound web server': withRollback(file(['image', 'worker'], { flaw: ['worker', 'crash'] })),
  'a failed migration beside a new label': withRollback(file(['migration', 'label'], FAILED_MIGRATION)),
  'scaling after a failed migration': withRollback(file(['image', 'migration'], FAILED_MIGRATION), { command: 'scale' }),
  'a crash with a new monitoring period': withRollback(file(['image', 'monitor'], CRASH)),
  'an update after a release that found no host': withRollback(file(['image'], { flaw: ['web', 'no host'] }), UPDATE),
  'a restart that crashes': withRollback(UPDATE, { command: 'restart', ...CRASH }),
  'a new service at a path of an old one': byDefault(file(['new service'])),
  'a new service that crashes at such a path': byDefault(file(['new service'], { flaw: ['files', 'crash'] })),
  'a rename that crashes': withRollback(file(['rename'], CRASH)),
  'a rollback of a new port': byDefault(UPDATE, file(['published port']), ROLLBACK),
  'a rollback after two updates that overlap': byDefault({ ...UPDATE, accident: 'overlap' }, ROLLBACK),
  'a hotfix between a failed migration and its rollback': byDefault(file(['image', 'migration'], FAILED_MIGRATION), UPDATE, STACK_ROLLBACK),
  'a sound and a crashing release on the sides of a split': withRollback(file(['container port'], { accident: 'rival' })),
} satisfies Record<string, Sequence>;
