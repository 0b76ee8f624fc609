/** Reads `x-shoal.drill` of the file. `resolve/drill.ts` checks it against the services. */
import { DRILL_SOURCES } from '../../../protocol/base/contract/clones.ts';
import { parseMillis } from '../../base/text/duration.ts';
import type { DrillDraft } from '../draft.ts';
import type { Value } from '../read/tree.ts';
import { expected, readList, readParsed, readText, type Scope } from '../read/values.ts';
import { readCommands, readNonEmpty } from './backup.ts';
import { field, type Keys, readKeys } from './key.ts';

const DAY_MS = 86_400_000;

const timeoutOf = (text: string): number | undefined => {
  const ms = Math.ceil(parseMillis(text) ?? 0);
  return ms >= 1_000 && ms <= DAY_MS ? ms : undefined;
};

const DRILL_KEYS: Keys<DrillDraft> = {
  schedule: field('schedule', readNonEmpty('a cron expression in quotes, such as "0 5 * * *"')),
  timezone: field('timezone', readNonEmpty('a time zone, such as Europe/Berlin')),
  check: field('check', readCommands),
  from: field('from', (value, scope) =>
    readParsed(value, scope, 'backup or standby', (text) => DRILL_SOURCES.find((one) => one === text)),
  ),
  timeout: field('timeoutMs', (value, scope) =>
    readParsed(value, scope, 'a duration from 1s to 24h', timeoutOf),
  ),
  without: field('without', (value, scope) => readList(value, scope, 'services', readText)),
  empty: field('empty', (value, scope) => readList(value, scope, 'volumes', readText)),
};

export function readDrill(value: Value, scope: Scope): DrillDraft | undefined {
  if (value.kind !== 'map') return expected(value, scope, 'a map with schedule and check');
  const draft: DrillDraft = { at: value.at };
  readKeys(DRILL_KEYS, value, draft, scope);
  return draft;
}
