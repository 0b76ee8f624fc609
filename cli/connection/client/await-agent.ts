/** Waits for an agent that is still starting, so that `shoal agent & shoal init` works. */
import { setTimeout as sleep } from 'node:timers/promises';
import { CommandError } from '../../base/failure.ts';
import type { Context } from '../context.ts';

/** covers the first start after an installation, which compiles the agent */
const TIMEOUT_MS = 30_000;
const POLL_MS = 100;

/** Resolves when the agent answers; throws the error of the last try when it does not answer in time. */
export const awaitAgent = async (context: Context): Promise<void> => {
  const end = performance.now() + TIMEOUT_MS;
  let isSaid = !context.io.stderr.isTTY;
  while (true) {
    try {
      await context.call('GET /ping', {});
      return;
    } catch (error) {
      // Any other error comes from the agent itself, which proves that the agent runs.
      if (!(error instanceof CommandError) || error.code !== 'UNREACHABLE') return;
      if (performance.now() > end) throw error;
      if (!isSaid) context.tell('waiting for an agent ...');
      isSaid = true;
      await sleep(POLL_MS);
    }
  }
};
