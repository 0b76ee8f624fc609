/** `shoal whatif`: tells what the loss or the drain of hosts would do, and changes nothing. */

import { EXIT, UsageError } from '../base/failure.ts';
import { caseText, summaryText } from '../base/output/whatif.ts';
import { show } from '../connection/context.ts';
import type { CommandModule } from './command.ts';

export const examples: CommandModule['examples'] = [
  ['shoal whatif', 'simulate the loss of each host; the exit code is 1 if a task could not be placed'],
  ['shoal whatif --lose h2', 'show where the tasks of h2 would run, and what would be unavailable'],
  ['shoal whatif --lose site:home', 'simulate losing all hosts of a site'],
  ['shoal whatif --drain h1 --lose h2,h3', 'simulate losing two hosts while another one is drained'],
];

/** Simulating the loss of each of a hundred hosts takes long on a busy host. */
const DEADLINE_MS = 300_000;

function addHosts(text: string, earlier: string[] = []): string[] {
  const names = text.split(',');
  if (names.includes('')) throw new UsageError(`'${text}' is not a list of hosts: use h2 or h2,h3`);
  return [...earlier, ...names];
}

export const define: CommandModule['define'] = (command, act) => {
  command
    .option('--lose <hosts...>', 'hosts that fail, by name, id or site:NAME (repeatable)', addHosts)
    .option('--drain <hosts...>', 'hosts that are drained, without moving their data (repeatable)', addHosts)
    .action(({ lose = [], drain = [] }: { lose?: string[]; drain?: string[] }) =>
      act(async (context) => {
        const envelope = await context.call('POST /whatif', {
          body: { lose, drain },
          deadlineMs: DEADLINE_MS,
        });
        const textOf = lose.length + drain.length > 0 ? caseText : summaryText;
        show(context, envelope, (answer) => textOf(answer, context.style));
        return envelope.data.fits ? 0 : EXIT.failed;
      }),
    );
};
