/**
 * `shoal restart NAME...`: gives each task a new container, one after the other. The old container serves until the new
 * one is ready, unless the two must not run side by side.
 */

import { tellEditedFiles } from '../actions/deploy/edited-files.ts';
import { restartInTurn } from '../actions/tasks/restart.ts';
import { CommandError, EXIT, UsageError } from '../base/failure.ts';
import { isRestartable } from '../base/words/restarting.ts';
import { type Context, show } from '../connection/context.ts';
import { monitorRestarted } from '../follow/wait/restarted.ts';
import { type WaitOptions, withWaitOptions } from '../follow/wait/settle.ts';
import { type CommandModule, NAMES } from './command.ts';

const restartAll = async (
  context: Context,
  names: readonly string[],
  waitOptions: WaitOptions,
): Promise<number> => {
  const envelope = await context.call('GET /tasks', { query: { service: names.join() } });
  const running = envelope.data.filter(isRestartable);
  if (running.length === 0) {
    const message = `no task of ${names.join(', ')} is running: \`shoal ps ${names.join(' ')}\` shows their states`;
    throw new CommandError({ code: 'NOT_RUNNING', message });
  }
  await tellEditedFiles(context, running);
  if (waitOptions.detach) {
    const [task] = running;
    if (!task || running.length > 1)
      throw new UsageError(
        '--detach works for only one task: several tasks restart one after the other, so omit --detach',
      );
    show(
      context,
      await context.call('POST /tasks/:task/restart', { params: { task: task.name } }),
      (it) => `restarting ${it.restarting}`,
    );
    return EXIT.done;
  }
  const restarted = await restartInTurn(context, { ...envelope, data: running }, waitOptions.timeout);
  return monitorRestarted(context, restarted);
};

export const examples: CommandModule['examples'] = [
  ['shoal restart shop_web.2', 'restart one task'],
  ['shoal restart shop_web shop_db', 'restart two services, one task after the other'],
  ['shoal restart shop', 'restart a whole stack'],
];

export const define: CommandModule['define'] = (command, act) => {
  withWaitOptions(command)
    .argument('<names...>', NAMES)
    .action((names: string[], waitOptions: WaitOptions) =>
      act((context) => restartAll(context, names, waitOptions)),
    );
};
