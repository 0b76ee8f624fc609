/**
 * Commands that run in a task before and after its volume is copied, so that the task need not be paused. An
 * example is a database's backup mode.
 */

import type { Engine, VolumeFreeze } from '../engine/engine.ts';
import { oneLine } from '../error-text.ts';

export interface Commands {
  /** name of the container */
  container: string;
  /** runs before the first file is read; if it fails, nothing is read */
  before?: string | undefined;
  /** runs at the end, also if the copy has failed */
  after?: string | undefined;
}

/** Runs the commands instead of pausing the task. */
export async function freezeByCommands(engine: Engine, commands: Commands): Promise<VolumeFreeze> {
  const { container, before, after } = commands;
  let hasEnded = false;
  const release = async (): Promise<void> => {
    if (hasEnded) return;
    hasEnded = true;
    if (after !== undefined) await run(engine, container, after, '--after');
  };
  try {
    if (before !== undefined) await run(engine, container, before, '--before');
  } catch (error) {
    await release().catch(() => undefined);
    throw error;
  }
  return { isLoose: true, check: async () => undefined, end: async () => undefined, release };
}

/**
 * Throws one line with the end of the command's output if it fails. The line omits the command, which may contain a
 * password.
 */
async function run(engine: Engine, container: string, command: string, flag: string): Promise<void> {
  const options = { command: ['sh', '-c', command], env: [], tty: false, input: false };
  const session = await engine.exec(container, options);
  let said = '';
  for await (const { bytes } of session.output) said = (said + Buffer.from(bytes).toString()).slice(-1_000);
  const code = await session.exitCode();
  if (code !== 0)
    throw new Error(`the command of ${flag} ended with code ${code}${said && `: ${oneLine(said)}`}`);
}
