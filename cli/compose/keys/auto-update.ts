/** Reads `x-shoal.update` of a service: automatic updates to new images of its tag. */
import type { AutoUpdateSettings } from '../../../protocol/base/contract/auto-update.ts';
import {
  AUTO_UPDATE_OFF,
  autoUpdateLabel,
  DEFAULT_AUTO_UPDATE,
} from '../../../protocol/base/formats/auto-update.ts';
import { parseMillis } from '../../base/text/duration.ts';
import type { ServiceDraft } from '../draft.ts';
import type { Value } from '../read/tree.ts';
import { expected, isNull, readFlag, readParsed, type Scope } from '../read/values.ts';
import { field, type Keys, readKeys } from './key.ts';

const YEAR_MS = 365 * 86_400_000;

const readTime = (leastMs: number) => (value: Value, scope: Scope) =>
  readParsed(value, scope, `a duration from ${leastMs / 1000}s to 365d, such as 30m, 12h or 1d`, (text) => {
    const ms = parseMillis(text);
    return ms !== undefined && ms >= leastMs && ms <= YEAR_MS ? ms : undefined;
  });

const KEYS: Keys<AutoUpdateSettings> = {
  every: field('everyMs', readTime(1_000)),
  min_age: field('minAgeMs', readTime(0)),
  with_volumes: field('withVolumes', readFlag),
};

export function readAutoUpdate(value: Value, draft: ServiceDraft, scope: Scope): void {
  const settings = { ...DEFAULT_AUTO_UPDATE };
  if (value.kind === 'map') readKeys(KEYS, value, settings, scope);
  else if (value.kind !== 'scalar' || isNull(value))
    expected(value, scope, 'true, false or a map such as {every: 1h}');
  draft.autoUpdate =
    value.kind === 'scalar' && !isNull(value) && readFlag(value, scope) === false
      ? AUTO_UPDATE_OFF
      : autoUpdateLabel(settings);
}
