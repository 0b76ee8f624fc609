/** Tries a repository without making a backup: hosts open it and write a lock (rules U10, U11). */
import type { Repository } from '../../../protocol/base/contract/backups.ts';
import type { HostId } from '../../../protocol/base/identity.ts';
import type { Outcome } from '../../../protocol/control/duties/duty.ts';
import type { TrialAction, TrialResult } from '../../../protocol/control/duties/types/repository.ts';
import { backupPlans, repositoryOf } from '../../../protocol/views/backups/plans.ts';
import { firstLineOf } from '../../base/system/error-text.ts';
import { within } from '../../base/waiting.ts';
import { accessTo } from './access.ts';
import { askStep, initCommand, missingRepository } from './ask.ts';
import type { BackingUp } from './request.ts';

/** restic would try for 15 minutes, and a deploy waits. */
const TRIAL_MS = 180_000;

interface Trial {
  name: string;
  repository: Repository;
  hosts: readonly HostId[];
  mayInit: boolean;
  /** the command or flag that creates a lost repository again, for the message */
  init: string;
}

/** Throws a one-line error. The first host creates the repository before the others try, since two hosts that create it at once damage it. */
export async function tryRepository(
  member: BackingUp,
  { name, repository, hosts, mayInit, init }: Trial,
  cancelled: AbortSignal,
): Promise<void> {
  accessTo(repository);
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
    const { hasRepository } = await askStep(member, host, step, signal);
    if (!hasRepository) throw missingRepository(member, { to: repository.to, host, finder, init });
  }
  const [first = member.identity.host, ...others] = hosts;
  const opened = open(first).then(() => Promise.all(others.map((host) => open(host, first))));
  const late = `the repository at ${repository.to} could not be written within 3 minutes: check its address, and that the credentials may write`;
  await within(opened, TRIAL_MS, () => new Error(late)).finally(() => over.abort());
}

export async function actOnTrial(
  member: BackingUp,
  { name, hosts, mayInit }: TrialAction,
  signal: AbortSignal,
): Promise<Outcome<TrialResult>> {
  const repository = member.loop.read((state) => {
    const plan = backupPlans(state).find((one) => one.name === name);
    return plan ? repositoryOf(state, plan) : `${name} is no longer set up for backups`;
  });
  if (typeof repository === 'string') return { ok: true, result: { error: repository } };
  const trial = { name, repository, hosts, mayInit, init: initCommand(name) };
  const error = await tryRepository(member, trial, signal).then(() => null, firstLineOf);
  return { ok: true, result: { error } };
}
