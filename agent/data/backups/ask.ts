/** Has a host take one step of a backup. */

import type { HostId } from '../../../protocol/base/identity.ts';
import { shoalCommand } from '../../../protocol/base/text/shell-word.ts';
import { calledHostOf } from '../../between/calls/reach.ts';
import { runStepOnHost } from '../../between/operations/step.ts';
import { expectRepoAccess } from './mesh-settings.ts';
import type { BackupContext, BackupStep } from './request.ts';
import { type BackupStepResults, runBackupStep } from './steps.ts';

export async function askBackupStep<Asked extends BackupStep>(
  member: BackupContext,
  host: HostId,
  body: Asked,
  signal: AbortSignal,
) {
  expectRepoAccess(member, body.repository, host);
  const step = { call: 'backUp', body, here: () => runBackupStep(member, body, signal) };
  return runStepOnHost<BackupStepResults[Asked['step']]>(member, host, step, () => undefined, signal);
}

interface Missing {
  to: string;
  host: HostId;
  /** a host that has found the repository */
  finder: HostId | undefined;
  /** the command or flag that creates the repository again, for the message */
  init: string;
}

export const repoInitCommand = (name: string): string =>
  `\`${shoalCommand('backups', 'run', '--init', name)}\``;

/** A repository that is gone is not created again, since its disk may only be unmounted (rule G6). */
export function missingRepoError(member: BackupContext, { to, host, finder, init }: Missing): Error {
  const advice =
    finder === undefined
      ? `no longer exists: restore it, or create a new one with ${init}`
      : `is missing, though ${calledHostOf(member, finder).name} has it: mount the same shared folder on both hosts`;
  return new Error(`on ${calledHostOf(member, host).name}: the repository at ${to} ${advice}`);
}
