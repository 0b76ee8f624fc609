/** Reads `x-shoal.backup` of the file or of a volume. `resolve/backups.ts` checks it against the services. */
import { type BackupRetention, KEEP_RULES } from '../../../protocol/base/contract/backups.ts';
import { MAX_RETENTION, repositoryFault } from '../../../protocol/base/formats/backups.ts';
import type { BackupCommands, BackupDraft } from '../draft.ts';
import type { Value } from '../read/tree.ts';
import {
  expected,
  readFlag,
  readInteger,
  readList,
  readParsed,
  readText,
  reject,
  type Scope,
  within,
} from '../read/values.ts';
import { field, type Keys, readKeys } from './key.ts';

export const readNonEmpty = (what: string) => (value: Value, scope: Scope) =>
  readParsed(value, scope, what, (text) => text.trim() || undefined);

const readKept = (value: Value, scope: Scope): number | undefined =>
  readInteger(value, scope, 1, MAX_RETENTION, 'a number of backups, 1 or more');

const KEEP_KEYS: Keys<BackupRetention> = Object.fromEntries(
  KEEP_RULES.map((rule) => [rule, field<BackupRetention, typeof rule>(rule, readKept)]),
);

function readKeep(value: Value, scope: Scope): BackupRetention | undefined {
  if (value.kind === 'scalar') return { last: readKept(value, scope) };
  if (value.kind !== 'map' || value.entries.size === 0)
    return expected(value, scope, 'a number of backups, or a map such as {daily: 7, weekly: 4}');
  const keep: BackupRetention = {};
  readKeys(KEEP_KEYS, value, keep, scope);
  return keep;
}

function readAddress(value: Value, scope: Scope): string | undefined {
  const to = readText(value, scope);
  const fault = to !== undefined && repositoryFault(to);
  return fault ? reject(value, scope, fault) : to;
}

export function readCommands(value: Value, scope: Scope): BackupCommands | undefined {
  const read = readNonEmpty('a shell command');
  if (value.kind !== 'map') return read(value, scope);
  return new Map(
    [...value.entries].map(([name, entry]) => [name, read(entry.value, within(scope, name)) ?? '']),
  );
}

const BACKUP_KEYS: Keys<BackupDraft> = {
  to: field('to', readAddress),
  schedule: field('schedule', readNonEmpty('a cron expression in quotes, such as "30 2 * * *"')),
  timezone: field('timezone', readNonEmpty('a time zone, such as Europe/Berlin')),
  keep: field('keep', readKeep),
  before_release: field('beforeRelease', readFlag),
  password: field('password', readNonEmpty('the name of a secret')),
  credentials: field('credentials', readNonEmpty('the name of a secret')),
  before: field('before', readCommands),
  after: field('after', readCommands),
  exclude: field('exclude', (value, scope) => readList(value, scope, 'volumes', readText)),
  image: field('image', readNonEmpty('a restic image')),
};

export function readBackup(value: Value, scope: Scope): BackupDraft | undefined {
  if (value.kind !== 'map') return expected(value, scope, 'a map with to, schedule and password');
  const draft: BackupDraft = { at: value.at, key: scope.key };
  readKeys(BACKUP_KEYS, value, draft, scope);
  const missing = ['to', 'schedule', 'password'].filter((name) => !value.entries.has(name));
  return missing.length === 0 ? draft : reject(value, scope, `expected ${missing.join(' and ')}`);
}
