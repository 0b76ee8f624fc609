/** Runs shoal's commands as a user would. */

import { EXIT } from '../base/failure.ts';
import type { Io } from '../base/io.ts';
import { run as shoal } from '../main.ts';
import { ROOT } from './agents.ts';
import type { Run } from './run.ts';

/**
 * Runs the command on the first host and returns the last line that it prints. Throws if the command fails.
 */
export const shoalOn = async (
  run: Run,
  args: string[],
  variables: Record<string, string> = {},
): Promise<string> => {
  const said: string[] = [];
  const sink = { write: (text: string) => said.push(text) > 0, once: () => undefined };
  const env = { ...process.env, ...variables, SHOAL_SOCKET: run.hosts[0]?.socket };
  const io: Io = { stdout: sink, stderr: sink, env, cwd: ROOT };
  const code = await shoal(args, io);
  const command = `shoal ${args.join(' ')}`;
  if (code !== EXIT.done) throw new Error(`${command} failed:\n${said.join('').trim()}`);
  return `${command}: ${said.join('').trim().split('\n').at(-1)}`;
};
