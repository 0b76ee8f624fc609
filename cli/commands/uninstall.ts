/**
 * `shoal uninstall [--keep] [--yes]`: replaces this process by the installer's script, which deletes the
 * program.
 */
import { fileURLToPath } from 'node:url';
import { badRequest, CommandError, EXIT } from '../base/failure.ts';
import { confirm } from '../connection/confirm.ts';
import type { Context } from '../connection/context.ts';
import type { CommandModule } from './command.ts';

interface Options {
  keep?: boolean;
  yes?: boolean;
}

const INSTALLER = fileURLToPath(new URL('../install/install.sh', import.meta.url));
/** folder in which the installer puts shoal */
const INSTALLED = '/opt/shoal/';

/** Asks for confirmation, since uninstalling also deletes the state and this host's keys. */
const isWanted = (context: Context, keep: boolean): Promise<boolean> => {
  const containers = keep ? 'keep running, but cannot resolve names' : 'will be stopped';
  const question =
    `Remove this host from its mesh (its containers ${containers}) and delete the program, ` +
    'its state and the keys in /var/lib/shoal?';
  return confirm(context, 'all of shoal on this host', question);
};

const uninstall = async (context: Context, { keep = false, yes = false }: Options): Promise<number> => {
  if (!INSTALLER.startsWith(INSTALLED)) {
    const folder = fileURLToPath(new URL('../..', import.meta.url)).replace(/\.build\/[^/]+\/$/, '');
    const isByNpm = folder.includes('/node_modules/shoal/');
    const last = isByNpm ? 'run `npm uninstall shoal`, with -g if it is global' : `delete ${folder}`;
    throw badRequest(
      `this shoal was not installed by its own installer: run \`shoal leave\`, stop the agent, ${last}`,
    );
  }
  if (!yes && !(await isWanted(context, keep))) {
    context.tell('nothing was changed');
    return EXIT.failed;
  }
  if (!process.execve)
    throw new CommandError({
      code: 'INTERNAL',
      message: 'cannot run the uninstall script: this platform does not support execve',
    });
  const args = ['sh', INSTALLER, '--uninstall', ...(keep ? ['--keep'] : [])];
  return process.execve('/bin/sh', args, context.io.env);
};

export const examples: CommandModule['examples'] = [
  ['shoal uninstall', 'stop the containers, leave the mesh, delete all of shoal'],
  ['shoal uninstall --keep --yes', 'keep the containers running, and do not ask'],
];

export const define: CommandModule['define'] = (command, act) => {
  command
    .option(
      '--keep',
      'keep the containers running; they cannot resolve names until they get another DNS server',
    )
    .option('--yes', 'do not ask')
    .action((options: Options) => act((context) => uninstall(context, options)));
};
