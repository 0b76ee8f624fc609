/** Waits until the tasks of a restored, moved or reverted volume run on its new files. */

import type { Command } from 'commander';
import type { ApiEnvelope } from '../../../protocol/base/contract/api.ts';
import type { RestartedTask } from '../../../protocol/base/contract/sessions.ts';
import { EXIT } from '../../base/failure.ts';
import { type Context, sayJson, show } from '../../connection/context.ts';
import { tellRestart, untilRestarted } from '../../follow/wait/restarted.ts';
import { parseTimeout, type WaitOptions } from '../../follow/wait/settle.ts';

interface Restored {
  volume: string;
  done?: 'restored' | 'moved' | 'reverted';
  /** the result for --json, and as a line */
  answer: ApiEnvelope<unknown>;
  text: string;
  tasks: readonly RestartedTask[];
}

export const withRestartOptions = (command: Command): Command =>
  command
    .option(
      '--timeout <duration>',
      'longest wait for the tasks (default: 60s longer than their health checks allow)',
      parseTimeout,
    )
    .option('-d, --detach', 'do not wait for the tasks');

/** Prints the command's result, waits for the volume's tasks, and returns the exit code. */
export async function untilTasksRun(
  context: Context,
  { volume, done = 'restored', answer, text, tasks }: Restored,
  { timeout, detach }: Partial<WaitOptions>,
): Promise<number> {
  if (!context.json || detach) show(context, answer, () => text);
  if (detach) return EXIT.done;
  const restart = await untilRestarted(context, tasks, timeout);
  if (context.json) sayJson(context, { ...answer, converged: restart.isDone, tasks: restart.late });
  else tellRestart(context, restart, tasks.length, `${volume} is ${done}, but not all its tasks are running`);
  return restart.isDone ? EXIT.done : EXIT.failed;
}
