import { copy, parseTaskPath } from '../actions/copy/files.ts';
import { stoppedError } from '../actions/copy/stopped.ts';
import { isOfKind } from '../base/failure.ts';
import type { Context } from '../connection/context.ts';
import type { CommandModule } from './command.ts';

/** The agent advises the start of a stopped service, which suits `exec` but not a copy. */
const copyFiles = async (context: Context, from: string, to: string): Promise<void> => {
  try {
    await copy(context, from, to);
  } catch (error) {
    if (!isOfKind(error, 'service-stopped')) throw error;
    const name = (parseTaskPath(to) ?? parseTaskPath(from))?.target.replace(/\.\d+$/, '') ?? '';
    const isWritten = parseTaskPath(to) !== null;
    const run = isWritten ? 'shoal run -i' : 'shoal run';
    throw stoppedError(name, `${run} --entrypoint sh ${name} --`, isWritten);
  }
};

export const examples: CommandModule['examples'] = [
  ['shoal cp shop_web.2:/etc/nginx/nginx.conf ./', 'copy a file out of a task, on whatever host it runs'],
  ['shoal cp ./html/. shop_web.2:/srv/html', 'copy the contents of a folder into a folder of a task'],
  ['shoal cp shop_db:/var/lib/data - | gzip > data.tgz', 'write a tar to standard output'],
];

export const define: CommandModule['define'] = (command, act) => {
  command
    .argument(
      '<from>',
      'a path on this machine, or SERVICE.REPLICA:/PATH in a task; - reads a tar from standard input',
    )
    .argument('<to>', 'the destination, in the same form; - writes a tar to standard output')
    .action((from: string, to: string) => act((context) => copyFiles(context, from, to)));
};
