import type { ConfirmOption } from '../../../protocol/base/contract/findings.ts';
import type { DowntimeOption, RolloutOptions } from '../../../protocol/base/contract/results.ts';
import { MAX_HISTORY_CHARACTERS } from '../../../protocol/base/contract/results.ts';
import { CONFIRM_ALL } from '../../../protocol/base/failures/consent.ts';
import type { BackupWaiver } from '../../../protocol/base/input.ts';
import { ApiError } from '../../base/api-error.ts';

/** Reads a whole number from the query. Undefined: it is missing. Throws BAD_REQUEST for anything else. */
export function wholeNumberParam(query: URLSearchParams, name: string): number | undefined {
  const text = query.get(name);
  if (text === null) return undefined;
  const value = Number(text);
  if (Number.isSafeInteger(value) && value >= 0) return value;
  throw new ApiError('BAD_REQUEST', `${name}=${text}: use a whole number`);
}

function lineParam(query: URLSearchParams, name: string): string | undefined {
  const text = query.get(name) || undefined;
  if (text === undefined || text.length <= MAX_HISTORY_CHARACTERS) return text;
  throw new ApiError(
    'BAD_REQUEST',
    `the ${name} has ${text.length} characters: shorten it to ${MAX_HISTORY_CHARACTERS}`,
  );
}

export const allowDowntimeIn = (query: URLSearchParams): DowntimeOption =>
  query.get('allowDowntime') === 'true' ? { allowDowntime: true } : {};

export const confirmationIn = (query: URLSearchParams): ConfirmOption => ({
  confirm: query.get('dropsDomains') === 'true' ? CONFIRM_ALL : query.get('confirm') || undefined,
});

/** Reads what a command adds to the history. */
export const shipmentIn = (query: URLSearchParams) => ({
  author: lineParam(query, 'author'),
  commit: lineParam(query, 'commit'),
  message: lineParam(query, 'message'),
});

/** Reads how a command wants its release rolled out. */
export const rolloutOptionsIn = (query: URLSearchParams): RolloutOptions => ({
  ...allowDowntimeIn(query),
  ...confirmationIn(query),
  monitorMs: wholeNumberParam(query, 'monitorMs'),
  timeoutMs: wholeNumberParam(query, 'timeoutMs'),
  ...shipmentIn(query),
});

export const backupWaiverIn = (query: URLSearchParams): BackupWaiver =>
  query.get('noBackup') === 'true' ? 'skipped' : undefined;

export const deployOptionsIn = (query: URLSearchParams) => ({
  backup: backupWaiverIn(query),
  plannedAt: wholeNumberParam(query, 'plannedAt'),
  branch: lineParam(query, 'branch'),
  committedAt: wholeNumberParam(query, 'committedAt'),
});
