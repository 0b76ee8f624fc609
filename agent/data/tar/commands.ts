/**
 * Commands that run in a task before and after its volume is copied, so that the task need not be paused. An
 * example is a database's backup mode.
 */

import { oneLine } from '../../base/system/error-text.ts';
import type { Engine, ExecSession, VolumeFreeze } from '../../drivers/engine/engine.ts';
import { outputTail } from '../../drivers/engine/last-words.ts';
import type { Mask } from '../../drivers/engine/masking.ts';

export interface BackupHooks {
  /** name of the container */
  container: string;
  /** runs before the first file is read; if it fails, nothing is read */
  before?: string | undefined;
  /** runs at the end, also if the copy has failed */
  after?: string | undefined;
}

/**
 * A script that runs its argument once it reads a line, or silently once its input ends. So the `after`
 * command runs even if the agent dies (rule D21).
 */
const AT_THE_END = 'read -r line || exec >/dev/null 2>&1; exec sh -c "$1"';

const begin = (engine: Engine, container: string, script: string[], input: boolean): Promise<ExecSession> =>
  engine.exec(container, { command: ['sh', '-c', ...script], env: [], tty: false, input });

/** Runs the commands instead of pausing the task. `mask` is for output that will be stored. */
export async function freezeByHooks(
  engine: Engine,
  commands: BackupHooks,
  mask: Mask = (text) => text,
): Promise<VolumeFreeze> {
  const { container, before, after } = commands;
  const waiting =
    after === undefined ? undefined : await begin(engine, container, [AT_THE_END, 'sh', after], true);
  let hasEnded = false;
  const release = async (): Promise<void> => {
    if (hasEnded || !waiting) return;
    hasEnded = true;
    await waiting.write(Buffer.from('\n'));
    waiting.endInput();
    await expectSuccess(waiting, '--after', mask);
  };
  try {
    if (before !== undefined)
      await expectSuccess(await begin(engine, container, [before], false), '--before', mask);
  } catch (error) {
    await release().catch(() => undefined);
    throw error;
  }
  return { isLoose: true, check: async () => undefined, commit: async () => undefined, release };
}

/**
 * Throws a one-line error with the end of the command's output if it fails. The error omits the command,
 * which may contain a password.
 */
async function expectSuccess(session: ExecSession, flag: string, mask: Mask): Promise<void> {
  const said = mask(await outputTail(session)).slice(-1_000);
  const code = await session.exitCode();
  if (code !== 0)
    throw new Error(`the ${flag} command exited with code ${code}${said && `: ${oneLine(said)}`}`);
}
