/** Which problems end `shoal status --wait`, and fail it (rule C59). */

import { expect, it } from 'vitest';
import type { Problem } from '../../../../protocol/base/contract/problems.ts';
import type { StatusInfo } from '../../../../protocol/base/contract/status.ts';
import { createReleaseTrialWait, failsTrialWait } from '../../../../protocol/base/wait/trial.ts';

const statusWith = (troubles: Partial<Problem>[], isOnTrial: boolean) =>
  ({ isWell: false, troubles, trials: isOnTrial ? [{ service: 'web', endsAt: null }] : [] }) as StatusInfo;

it.each(['taken-over', 'set-aside', 'lost-writes'] as const)('the reminder %s fails no release', (kind) => {
  const reminder = [{ kind, severity: 'warning' as const }];
  const isOver = createReleaseTrialWait();
  for (const now of [0, 500_000]) expect(isOver(now, statusWith(reminder, true))).toBe(false);
  expect(isOver(600_000, statusWith(reminder, false))).toBe(true);
  expect(failsTrialWait(statusWith(reminder, false))).toBe(false);
});

it.each<Partial<Problem>>([
  { kind: 'set-aside', severity: 'critical' },
  { kind: 'tasks-missing', severity: 'warning' },
])('%j beside a reminder fails the wait', (problem) => {
  const status = statusWith([{ kind: 'set-aside', severity: 'warning' }, problem], true);
  const isOver = createReleaseTrialWait();
  expect([isOver(0, status), isOver(30_000, status), failsTrialWait(status)]).toEqual([false, true, true]);
});
