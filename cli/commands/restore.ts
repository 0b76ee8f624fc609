/** `shoal restore`: chooses between the restore of a stack, of a whole mesh, and of a file. */

import { statSync } from 'node:fs';
import { resolve } from 'node:path';
import { shoalCommand } from '../../protocol/base/text/shell-word.ts';
import { withChoiceOptions } from '../actions/recover/choice.ts';
import { restoreFile } from '../actions/recover/file.ts';
import { type MeshOptions, restoreMesh } from '../actions/recover/mesh.ts';
import { restoreStack, type StackOptions } from '../actions/recover/stack.ts';
import { UsageError } from '../base/failure.ts';
import type { Context } from '../connection/context.ts';
import { withScaleOptions } from '../follow/wait/settle.ts';
import { type CommandModule, collect } from './command.ts';

type Options = MeshOptions & StackOptions;

const STACK_NAME = /^[a-z0-9][\w-]*$/i;

/**
 * True if the word names a file. A folder does not count, since a project's folder often has the name of its
 * stack.
 */
const isFile = ({ io }: Context, word: string): boolean =>
  !STACK_NAME.test(word) ||
  statSync(resolve(io.cwd, word), { throwIfNoEntry: false })?.isDirectory() === false;

function refuseFlags(options: Options, keys: (keyof Options)[], why: string): void {
  const flag = keys
    .find((key) => options[key] !== undefined)
    ?.replace(/[A-Z]/, '-$&')
    .toLowerCase();
  if (flag) throw new UsageError(`--${flag} ${why}`);
}

async function restore(context: Context, word: string | undefined, options: Options): Promise<number> {
  if (word === undefined) {
    refuseFlags(options, ['overwrite', 'timeout', 'detach'], 'is for one stack: specify its name');
    return restoreMesh(context, options);
  }
  if (!word.startsWith('stack:') && isFile(context, word)) {
    const why = `does not apply to the file ${word}: write stack:NAME if you meant a stack`;
    refuseFlags(
      options,
      ['from', 'at', 'passwordFile', 'credentialsFile', 'resticImage', 'timeout', 'detach'],
      why,
    );
    if (STACK_NAME.test(word))
      context.tell(
        `note: ${word} is a file here, which has no volume data: \`${shoalCommand('restore', `stack:${word}`)}\` restores a stack`,
      );
    return restoreFile(context, word, options);
  }
  refuseFlags(
    options,
    ['users', 'force'],
    `does not apply to a stack, and there is no file ${word}: leave it out`,
  );
  return restoreStack(context, word.replace(/^stack:/, ''), { ...options, resume: !options.overwrite });
}

export const examples: CommandModule['examples'] = [
  ['shoal restore shop', 'after the loss of a host, restore the volumes that are gone'],
  ['shoal restore shop --at 2h --overwrite', 'take the data and services of a stack back two hours'],
  ['shoal restore --from /mnt/backups --users', 'restore everything on new hosts'],
  ['shoal restore --from /mnt/backups --dry-run', 'show what that would do'],
];

export const define: CommandModule['define'] = (command, act) => {
  command.argument(
    '[stack|file]',
    'a stack, a file that `shoal backup` wrote, or "-" for standard input (default: everything at --from)',
  );
  withScaleOptions(withChoiceOptions(command))
    .option('--dry-run', 'show what would change, but change nothing')
    .option(
      '--overwrite',
      "also undo changes that were made after the backup; a stack's current data is set aside",
    )
    .option(
      '--host <old=new>',
      'give a new host the settings, volumes and constraints of a lost one; repeatable',
      collect,
    )
    .option('--users', 'also restore the users in the backup')
    .option(
      '--force',
      'take the DNS names and write backups even if the old mesh still answers; restore a file of another mesh even if this one has services',
    )
    .option('-y, --yes', 'do not ask for confirmation')
    .action((word: string | undefined, options: Options) =>
      act((context) => restore(context, word, options)),
    );
};
