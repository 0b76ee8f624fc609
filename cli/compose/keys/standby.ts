/** Reads the settings of standby copies in `x-shoal` of a volume. `resolve/volumes.ts` checks them once all files are merged. */
import type { StandbySettings } from '../../../protocol/base/contract/standby.ts';
import { parseMillis } from '../../base/text/duration.ts';
import type { VolumeDraft } from '../draft.ts';
import type { Value } from '../read/tree.ts';
import { readChoice, readCount, readParsed, type Scope } from '../read/values.ts';
import { honoured, type Key, type Keys } from './key.ts';

const setting = <Name extends keyof StandbySettings>(
  name: Name,
  read: (value: Value, scope: Scope) => StandbySettings[Name] | undefined,
): Key<VolumeDraft> =>
  honoured((value, draft, scope) => {
    const result = read(value, scope);
    if (result !== undefined) draft.standby = { ...draft.standby, [name]: result, at: value.at };
  });

const readTime = (value: Value, scope: Scope): number | undefined =>
  readParsed(value, scope, 'a duration with its unit, such as 30s, 5m or 1h', parseMillis);

const failover: Key<VolumeDraft> = honoured((value, draft, scope) => {
  const choice = readChoice(value, scope, ['manual', 'fenced', 'auto']);
  if (choice)
    draft.standby = {
      ...draft.standby,
      isAuto: choice !== 'manual',
      isFenced: choice === 'fenced',
      at: value.at,
    };
});

export const STANDBY_SETTINGS: Keys<VolumeDraft> = {
  copies: setting('copies', readCount),
  every: setting('everyMs', readTime),
  failover,
  after: setting('afterMs', readTime),
  max_age: setting('maxAgeMs', readTime),
  max_pause: setting('maxPauseMs', readTime),
};
