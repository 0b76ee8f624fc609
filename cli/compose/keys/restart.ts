/** Reads `restart` of a service, and `deploy.restart_policy`, which wins if both are written. */
import type { RestartPolicy } from '../../../protocol/base/contract/spec.ts';
import type { DeployDraft } from '../draft.ts';
import type { Value } from '../read/tree.ts';
import { readChoice, readCount, readNanos, readOptional, type Scope } from '../read/values.ts';
import { field, honoured, type Key, type Keys, readKeys } from './key.ts';

const parseRestart = (text: string): RestartPolicy | undefined => {
  if (text === 'no') return { Condition: 'none' };
  if (text === 'always' || text === 'unless-stopped') return { Condition: 'any' };
  const match = /^on-failure(?::(\d{1,9}))?$/.exec(text);
  if (!match) return undefined;
  const attempts = Number(match[1] ?? 0);
  return { Condition: 'on-failure', ...(attempts > 0 ? { MaxAttempts: attempts } : {}) };
};

export const readRestart = (value: Value, scope: Scope): RestartPolicy | undefined =>
  readOptional(value, scope, 'no, always, unless-stopped or on-failure[:ATTEMPTS]', parseRestart, [
    'always',
    'unless-stopped',
    'on-failure',
  ]);

export const RESTART_POLICY_KEYS: Keys<RestartPolicy> = {
  condition: field('Condition', (value, scope) => readChoice(value, scope, ['none', 'on-failure', 'any'])),
  delay: field('Delay', readNanos),
  max_attempts: field('MaxAttempts', readCount),
  window: field('Window', readNanos),
};

export const RESTART_POLICY: Key<DeployDraft> = honoured((value, draft, scope) => {
  draft.restart = {};
  readKeys(RESTART_POLICY_KEYS, value, draft.restart, scope);
});
