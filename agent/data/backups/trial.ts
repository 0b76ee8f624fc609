/** Tries a repository without making a backup: hosts open it and write a lock (rules U10, U11). */
import type { ResticRepo } from '../../../protocol/base/contract/backups.ts';
import type { HostId } from '../../../protocol/base/identity.ts';
import type { ActionOutcome } from '../../../protocol/control/duties/duty.ts';
import type { RepoTestAction, RepoTestResult } from '../../../protocol/control/duties/types/repository.ts';
import { backupPlans, checkedRepositoryOf } from '../../../protocol/views/backups/plans.ts';
import { firstLineOf } from '../../base/system/error-text.ts';
import { withTimeout } from '../../base/waiting.ts';
import { resticCredentials } from './access.ts';
import { askBackupStep, missingRepoError, repoInitCommand } from './ask.ts';
import type { BackupContext } from './request.ts';

/** restic would try for 15 minutes, and a deploy waits. */
const TRIAL_MS = 180_000;

interface Trial {
  name: string;
  repository: ResticRepo;
  hosts: readonly HostId[];
  mayInit: boolean;
  /** the command or flag that creates a lost repository again, for the message */
  init: string;
}

/**
 * Throws a one-line error. The first host creates the repository before the others try, since two hosts that
 * create it at once damage it.
 */
export async function testRepoAccess(
  member: BackupContext,
  { name, repository, hosts, mayInit, init }: Trial,
  cancelled: AbortSignal,
): Promise<void> {
  resticCredentials(repository);
  const over = new AbortController();
  const signal = AbortSignal.any([cancelled, over.signal]);
  // Under the backup's own name, this step would end a backup that is running.
  const run = {
    name: `trial of ${name}`,
    kind: 'stack' as const,
    at: Date.now(),
    mesh: member.identity.mesh,
  };
  async function open(host: HostId, finder?: HostId): Promise<void> {
    const step = { step: 'open' as const, repository, run, mayInit: mayInit && !finder, isTrial: true };
    const { hasRepository } = await askBackupStep(member, host, step, signal);
    if (!hasRepository) throw missingRepoError(member, { to: repository.to, host, finder, init });
  }
  const [first = member.identity.host, ...others] = hosts;
  const opened = open(first).then(() => Promise.all(others.map((host) => open(host, first))));
  const late = `the repository at ${repository.to} could not be written within 3 minutes: check its address, and that the credentials may write`;
  await withTimeout(opened, TRIAL_MS, () => new Error(late)).finally(() => over.abort());
}

export async function actOnRepoTest(
  member: BackupContext,
  { name, hosts, mayInit }: RepoTestAction,
  signal: AbortSignal,
): Promise<ActionOutcome<RepoTestResult>> {
  const repository = member.loop.read((state) => {
    const plan = backupPlans(state).find((one) => one.name === name);
    return plan ? checkedRepositoryOf(state, plan) : `${name} is no longer set up for backups`;
  });
  if (typeof repository === 'string') return { ok: true, result: { error: repository } };
  const trial = { name, repository, hosts, mayInit, init: repoInitCommand(name) };
  const error = await testRepoAccess(member, trial, signal).then(() => null, firstLineOf);
  return { ok: true, result: { error } };
}
