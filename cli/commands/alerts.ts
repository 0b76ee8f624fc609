/** `shoal alerts`: shows the current problems, whether or not an alert was sent, and mutes known ones. */

import { MAX_ALERT_PAUSE_MS } from '../../protocol/base/contract/notify.ts';
import { withoutRedundantFixes } from '../../protocol/base/formats/problem-groups.ts';
import { durationText } from '../../protocol/base/text/duration-text.ts';
import { type Context, show } from '../connection/context.ts';
import { describeProblem } from '../follow/problem-text.ts';
import { duration } from './arguments/duration.ts';
import type { CommandModule } from './command.ts';

const MUTE_MS = 86_400_000;

async function mute(context: Context, name: string, forMs: number): Promise<void> {
  show(context, await context.call('POST /alerts/mute', { body: { name, forMs } }), ({ names }) =>
    forMs > 0 ? `muted ${names.join(', ')} for ${durationText(forMs)}` : `unmuted ${names.join(', ')}`,
  );
}

export const examples: CommandModule['examples'] = [
  ['shoal alerts', 'show each problem with its cause'],
  ['shoal alerts mute shop_web --for 3d', 'send no alerts about its current problems for three days'],
];

export const define: CommandModule['define'] = (command, act) => {
  const named = (name: string, description: string) =>
    command
      .command(name)
      .description(description)
      .argument('<name>', 'the host, service, domain or kind of a problem');
  named('mute', 'stop sending alerts about a known problem for a while')
    .option('--for <duration>', 'how long; by default 1d', duration(MAX_ALERT_PAUSE_MS, '30d'))
    .action((name: string, options: { for?: number }) =>
      act((context) => mute(context, name, options.for ?? MUTE_MS)),
    );
  named('unmute', 'send alerts about a muted problem again').action((name: string) =>
    act((context) => mute(context, name, 0)),
  );
  command.action(() =>
    act(async (context) =>
      show(context, await context.call('GET /alerts', {}), (all) =>
        all.length === 0
          ? 'nothing is wrong'
          : withoutRedundantFixes(all)
              .map((one, at, shown) => describeProblem(one, context.style, shown.slice(0, at)))
              .join('\n'),
      ),
    ),
  );
};
