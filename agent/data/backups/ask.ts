/** Has a host take one step of a backup. */
import type { HostId } from '../../../protocol/base/identity.ts';
import { peerOf } from '../../between/calls/reach.ts';
import { stepAt } from '../../between/operations/step.ts';
import { expectMayOpen } from './mesh-settings.ts';
import type { BackingUp, Step } from './request.ts';
import { type StepResults, takeStep } from './steps.ts';

export async function askStep<Asked extends Step>(
  member: BackingUp,
  host: HostId,
  body: Asked,
  signal: AbortSignal,
) {
  expectMayOpen(member, body.repository, host);
  const step = { call: 'backUp', body, here: () => takeStep(member, body, signal) };
  return stepAt<StepResults[Asked['step']]>(member, host, step, () => undefined, signal);
}

interface Missing {
  to: string;
  host: HostId;
  /** a host that has found the repository */
  finder: HostId | undefined;
  /** the command or flag that creates the repository again, for the message */
  init: string;
}

export const initCommand = (name: string): string => `\`shoal backups run --init ${name}\``;

/** A repository that is gone is not created again, since its disk may only be unmounted (rule G6). */
export function missingRepository(member: BackingUp, { to, host, finder, init }: Missing): Error {
  const advice =
    finder === undefined
      ? `no longer exists: restore it, or create a new one with ${init}`
      : `is missing, though ${peerOf(member, finder).name} has it: mount the same shared folder on both hosts`;
  return new Error(`on ${peerOf(member, host).name}: the repository at ${to} ${advice}`);
}
