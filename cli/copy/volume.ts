/** Saves the files of a volume to standard output, reads them from standard input, and moves them between hosts. */
import type { VolumeInfo } from '../../protocol/contract/api.ts';
import type { Copied } from '../../protocol/contract/moves.ts';
import type { RestoredTask, VolumeDataRequest } from '../../protocol/contract/sessions.ts';
import { taskTable } from '../commands/ps.ts';
import { type Context, sayJson, show } from '../context.ts';
import { EXIT, UsageError } from '../failure.ts';
import { showOperation } from '../output/operation.ts';
import { span } from '../output/output.ts';
import type { WaitOptions } from '../wait/settle.ts';
import { untilRestarted } from './restored.ts';
import { collect, joinCopy } from './there.ts';

const at = (host: string | undefined): { host?: string } => (host === undefined ? {} : { host });

export const backupVolume = async (
  context: Context,
  volume: string,
  { host, before, after }: Pick<VolumeDataRequest, 'host' | 'before' | 'after'>,
): Promise<void> => {
  const { stdout } = context.io;
  if (stdout.isTTY)
    throw new UsageError(
      `a terminal cannot show a tar: write \`shoal volume backup ${volume} > ${volume}.tar\``,
    );
  const connection = await context.volumeData({
    volume,
    action: 'read',
    ...at(host),
    ...(before !== undefined && { before }),
    ...(after !== undefined && { after }),
  });
  await joinCopy(context, connection, volume, { stdout });
};

export const restoreVolume = async (
  context: Context,
  volume: string,
  { host, timeout, detach }: WaitOptions & { host?: string },
): Promise<number> => {
  const { stdin } = context.io;
  if (!stdin || stdin.isTTY)
    throw new UsageError(
      `there is no file to read: write \`shoal volume restore ${volume} < ${volume}.tar\``,
    );
  const connection = await context.volumeData({ volume, action: 'write', ...at(host) });
  const stdout = collect();
  await joinCopy(context, connection, volume, { stdin, stdout });
  const answer = await context.call('GET /volumes/:volume', { params: { volume } });
  if (!context.json || detach)
    show(context, answer, ({ host: home }) => `restored ${volume} on ${host ?? home ?? 'this host'}`);
  if (detach) return EXIT.done;
  // Agents of version 0.2 name no tasks.
  const tasks: RestoredTask[] = JSON.parse(stdout.text() || '[]');
  const { isDone, late } = await untilRestarted(context, tasks, timeout);
  if (context.json) sayJson(context, { ...answer, converged: isDone, tasks: late });
  else if (!isDone) {
    if (late.length > 0) context.say(taskTable(late, context));
    const advice = late[0] ? `\`shoal why ${late[0].name}\`` : '`shoal ps`';
    context.tell(
      `shoal: ${volume} is restored, but not all its tasks run after ${span(timeout)}: ${advice} shows the reason; shoal keeps trying`,
    );
  } else if (tasks.length > 0)
    context.say(tasks.length === 1 ? '1 task runs' : `all ${tasks.length} tasks run`);
  return isDone ? EXIT.done : EXIT.failed;
};

/** Ctrl-C gives the move up. */
export const moveVolume = async (context: Context, volume: string, to: string): Promise<void> => {
  const lines = context.operation('POST /volumes/:volume/move', { params: { volume }, body: { to } });
  const answer = await showOperation<VolumeInfo, Copied>(context, lines, { cancels: () => true });
  show(context, answer, ({ services }) => {
    const tasks = services.length > 0 ? `, where ${services.join(', ')} starts now` : '';
    return `moved ${volume} to ${to}${tasks}`;
  });
};
