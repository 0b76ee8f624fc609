/** Waits until the hosts have tried the backup settings that a command has changed (rule U10). */

import { setTimeout as sleep } from 'node:timers/promises';
import type { BackupInfo } from '../../../protocol/base/contract/backups.ts';
import { shoalCommand } from '../../../protocol/base/text/shell-word.ts';
import { CommandError, EXIT } from '../../base/failure.ts';
import { oneLine } from '../../base/output/output.ts';
import type { Context } from '../../connection/context.ts';

const LOOK_MS = 250;
const MAX_WAIT_MS = 240_000;

/** Prints the result of the test. Returns false if the settings were tested and are not known to work. */
function tellOutcome(context: Context, { name, to, trial, isHeld, error }: BackupInfo): boolean {
  if (trial?.state === 'ok') return true;
  if (trial?.state === 'waiting') {
    const why = isHeld ? error : 'no running host has its data';
    context.tell(`note: the backup settings of ${name} were not tested, since ${why}`);
    return true;
  }
  const why = trial?.error ?? `no host has opened ${to} yet`;
  context.tell(oneLine(`shoal: ${name} cannot be backed up: ${why}`));
  context.tell(
    `note: your change is stored, and no service was stopped. \`${shoalCommand('backups', 'run', name)}\` tries again`,
  );
  return false;
}

/**
 * Call this before the change, and the returned function after it to get the exit code. Unchanged settings
 * never fail a command, so an outage of the backup storage blocks no release. With `stack`, only that stack's
 * backups count.
 */
export async function watchBackupTests(context: Context, stack?: string): Promise<() => Promise<number>> {
  async function list(): Promise<BackupInfo[]> {
    const { data } = await context.call('GET /backups', {});
    return data.filter((one) => one.trial && (stack === undefined || one.stack === stack));
  }
  // Ignore an agent that does not answer: the request for the change will report that.
  const before = await list().catch((error) =>
    error instanceof CommandError ? null : Promise.reject(error),
  );
  if (stack === undefined && !before?.length) return async () => EXIT.done;
  const isNew = ({ name, trial }: BackupInfo): boolean =>
    !before?.some((one) => one.name === name && one.trial?.id === trial?.id);
  const isAwaited = (one: BackupInfo): boolean => isNew(one) && one.trial?.state === 'running';
  return async () => {
    const end = performance.now() + MAX_WAIT_MS;
    let all = await list();
    if (!context.json)
      for (const { name } of all.filter(isAwaited)) context.tell(`testing the backup settings of ${name}`);
    while (all.some(isAwaited) && performance.now() < end) {
      await sleep(LOOK_MS);
      all = await list();
    }
    for (const { name, trial } of all.filter((one) => stack !== undefined && !isNew(one)))
      if (trial?.error) context.tell(oneLine(`warning: ${name} still cannot be backed up: ${trial.error}`));
    const outcomes = all.filter(isNew).map((one) => tellOutcome(context, one));
    return outcomes.every(Boolean) ? EXIT.done : EXIT.failed;
  };
}
