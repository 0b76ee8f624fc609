/** `shoal leave [--keep] [--force]`: takes this host out of its mesh. */

import { oneLine } from '../base/output/output.ts';
import { show } from '../connection/context.ts';
import type { CommandModule } from './command.ts';

/** longer than usual: the agent first stops the host's containers, which takes up to two minutes */
const DEADLINE_MS = 140_000;

export const examples: CommandModule['examples'] = [
  ['shoal leave', 'stop the containers, each within its stop_grace_period (at most 100 s), then leave'],
  ['shoal leave --keep', 'leave, but keep the containers running'],
  ['shoal leave --force', 'leave even if this is the last host, which deletes the mesh'],
];

/** Tells the user how to give kept containers another resolver. Their resolver was the agent, which is now gone. */
const NAMELESS = `The containers of this host keep running, but can no longer resolve names. Give each another resolver:
  echo nameserver ADDRESS > "$(docker inspect -f '{{.ResolvConfPath}}' CONTAINER)"`;

interface Options {
  keep?: boolean;
  force?: boolean;
}

export const define: CommandModule['define'] = (command, act) => {
  command
    .option(
      '--keep',
      'keep the containers running; they cannot resolve names until they get another resolver',
    )
    .option('--force', 'leave even if this is the last host, which deletes the mesh')
    .action(({ keep, force }: Options) =>
      act(async (context) => {
        if (context.io.stderr.isTTY && !keep) context.tell('stopping the containers ...');
        const envelope = await context.call('POST /leave', {
          body: { keep, force },
          deadlineMs: DEADLINE_MS,
        });
        show(context, envelope, () => `${envelope.freshness.host} has left the mesh`);
        if (context.json) return;
        for (const note of envelope.data.notes ?? []) context.tell(`note: ${oneLine(note)}`);
        if (keep) context.tell(NAMELESS);
      }),
    );
};
