/** `shoal restore FILE`: gives a backup to the agent, and shows what is back and what is still missing. */

import { resolve } from 'node:path';
import type { ApiEnvelope } from '../../../protocol/base/contract/api.ts';
import type { StateRestoreItem, StateRestoreRequest } from '../../../protocol/base/contract/restore.ts';
import { isNotRestored } from '../../../protocol/base/words/restore.ts';
import { EXIT, isOfKind, UsageError } from '../../base/failure.ts';
import { table } from '../../base/output/table.ts';
import { savedLine } from '../../base/words/saved-line.ts';
import { type Context, sayJson, tellFreshness } from '../../connection/context.ts';
import { showOperation } from '../../follow/operation.ts';

interface Options {
  dryRun?: boolean;
  overwrite?: boolean;
  force?: boolean;
  users?: boolean;
  host?: string[];
}

/** timeout for sending the backup, which is the agent's timeout for a body */
const DEADLINE_MS = 30_000;

const DONE = {
  create: 'created',
  update: 'restored',
  same: 'unchanged',
  newer: 'kept: changed since the backup',
  impossible: 'skipped',
};
const WOULD = { ...DONE, create: 'would be created', update: 'would be restored' };

const textOf = (context: Context, results: readonly StateRestoreItem[], dryRun: boolean): string => {
  const words = dryRun ? WOULD : DONE;
  // Volumes are "located", not "created": they exist already, and only the record of their host is restored.
  const located = dryRun ? 'would be located' : 'located';
  const rows = results.map(({ type, name, action, differs, detail, error, waits }) => {
    const word = type === 'volume' && action === 'create' ? located : words[action];
    const text = error === null ? `${word}${waits === null ? '' : ', cannot start'}` : 'failed';
    return [
      type,
      name,
      error === null ? text : { text, paint: context.style.bad },
      error ?? waits ?? detail ?? differs.join(', '),
    ];
  });
  return rows.length === 0
    ? 'the backup contains no services and no host settings'
    : table(['type', 'name', 'result', 'what'], rows, context.style);
};

const ask = async (context: Context, body: StateRestoreRequest): Promise<ApiEnvelope<StateRestoreItem[]>> => {
  try {
    const lines = context.operation('POST /restore', { body, deadlineMs: DEADLINE_MS });
    return await showOperation(context, lines, { cancels: () => true });
  } catch (error) {
    // Only the agent can tell that a flag names a wrong host, but that is still wrong usage.
    throw isOfKind(error, 'wrong-host') ? new UsageError(error.message) : error;
  }
};

export const restoreFile = async (context: Context, file: string, options: Options): Promise<number> => {
  const { dryRun = false, overwrite = false, force = false, host: hosts = [] } = options;
  const { readForRestore } = await import('../backup/file.ts');
  const document = readForRestore(file === '-' ? file : resolve(context.io.cwd, file));
  const answer = await ask(context, {
    ...document,
    dryRun,
    overwrite,
    force,
    hosts,
    ...(options.users && { users: true }),
  });
  const shown = answer.data;
  const missing = shown.filter(isNotRestored);
  if (context.json) sayJson(context, { data: shown, dryRun });
  else {
    context.say(textOf(context, shown, dryRun));
    const saved = savedLine(answer);
    if (saved !== null) context.say(saved);
    if (shown.some(({ type, action }) => action === 'newer' && type !== 'volume') && !overwrite)
      context.tell('`--overwrite` also undoes changes that were made after the backup');
    if (missing.length > 0)
      context.tell(
        `${missing.length} of ${shown.length} not restored yet: follow the advice in the table, then run this command again`,
      );
    tellFreshness(context, answer.freshness);
  }
  return missing.length > 0 ? EXIT.failed : EXIT.done;
};
