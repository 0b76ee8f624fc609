/**
 * `shoal __shutdown`: prepares this host for going down. systemd runs it while the agent, Docker and the
 * network still work.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { CommandError } from '../base/failure.ts';
import { type Context, show } from '../connection/context.ts';
import type { CommandModule } from './command.ts';

/** systemd ends the step after 180 s. */
const MAX_WAIT_MS = 170_000;
/** How long a shutdown waits for an agent that hangs. */
const MAX_SILENCE_MS = 30_000;
const LOOK_MS = 500;

async function prepare(context: Context, isPowerOff: boolean): Promise<void> {
  const began = performance.now();
  const ask = () => context.call('POST /shutdown', { body: { isPowerOff }, deadlineMs: MAX_SILENCE_MS });
  let answer = await ask();
  let told = '';
  while (answer.data.waitsFor !== null) {
    const { waitsFor } = answer.data;
    if (performance.now() - began >= MAX_WAIT_MS)
      throw new CommandError({
        code: 'TIMED_OUT',
        message: `the shutdown goes on without waiting for ${waitsFor}`,
      });
    if (waitsFor !== told) context.tell(`waiting for ${waitsFor}`);
    told = waitsFor;
    await sleep(LOOK_MS);
    answer = await ask();
  }
  for (const volume of answer.data.unsynced)
    context.tell(`warning: a standby of ${volume} got no final sync, so a failover to it may lose writes`);
  show(context, { ...answer, kept: undefined }, () => 'this host is ready to shut down');
}

export const examples: CommandModule['examples'] = [];

export const define: CommandModule['define'] = (command, act) => {
  command
    .option('--power-off', 'the host will stay off')
    .action(({ powerOff = false }: { powerOff?: boolean }) => act((context) => prepare(context, powerOff)));
};
