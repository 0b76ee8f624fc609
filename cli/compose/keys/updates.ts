/** Reads `deploy.update_config` and `deploy.rollback_config`. */
import type { UpdateConfig } from '../../../protocol/base/contract/spec.ts';
import type { Value } from '../read/tree.ts';
import { readChoice, readCount, readNanos, readParsed, type Scope } from '../read/values.ts';
import { field, type Keys, readKeys } from './key.ts';

const readShare = (value: Value, scope: Scope): number | undefined =>
  readParsed(value, scope, 'a ratio from 0 to 1, such as 0.3', (text) =>
    /^(0|1|[01]?\.\d+)$/.test(text) && Number(text) <= 1 ? Number(text) : undefined,
  );

const COMMON: Keys<UpdateConfig> = {
  delay: field('Delay', readNanos),
  max_failure_ratio: field('MaxFailureRatio', readShare),
  monitor: field('Monitor', readNanos),
  order: field('Order', (value, scope) => readChoice(value, scope, ['stop-first', 'start-first'])),
  parallelism: field('Parallelism', readCount),
};

export const UPDATE_KEYS: Keys<UpdateConfig> = {
  ...COMMON,
  failure_action: field('FailureAction', (value, scope) =>
    readChoice(value, scope, ['pause', 'continue', 'rollback']),
  ),
};

export const ROLLBACK_KEYS: Keys<UpdateConfig> = {
  ...COMMON,
  failure_action: field('FailureAction', (value, scope) => readChoice(value, scope, ['pause', 'continue'])),
};

export const readUpdates =
  (keys: Keys<UpdateConfig>) =>
  (value: Value, scope: Scope): UpdateConfig => {
    const draft: UpdateConfig = {};
    readKeys(keys, value, draft, scope);
    return draft;
  };
