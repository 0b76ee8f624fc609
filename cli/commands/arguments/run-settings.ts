/** Reads the command and the settings of a one-off task. */
import type { OneOffOverrides } from '../../../protocol/base/contract/run.ts';
import { readEnv } from '../../actions/tasks/env.ts';
import { UsageError } from '../../base/failure.ts';
import { splitWords, WordsError } from '../../compose/read/words.ts';
import type { Context } from '../../connection/context.ts';

export interface SettingOptions extends Pick<OneOffOverrides, 'env' | 'workdir' | 'user' | 'host'> {
  entrypoint?: string;
}

/** Reads the command from the words that follow the service, with or without `--` before it. */
const commandIn = ([first = '', ...rest]: string[]): string[] => {
  if (first === '--') return rest;
  if (first.startsWith('-'))
    throw new UsageError(`put ${first} before the service name, or put "--" before the command`);
  return first === '' ? [] : [first, ...rest];
};

const readEntrypoint = (text: string): string[] => {
  try {
    return splitWords(text);
  } catch (error) {
    throw error instanceof WordsError ? new UsageError(`--entrypoint: ${error.message}`) : error;
  }
};

export const readSettings = (context: Context, words: string[], options: SettingOptions): OneOffOverrides => {
  const { workdir, user, host } = options;
  const [command, env] = [commandIn(words), readEnv(options.env ?? [], context.io.env)];
  const entrypoint = options.entrypoint === undefined ? undefined : readEntrypoint(options.entrypoint);
  return { entrypoint, command, env, workdir, user, host };
};
