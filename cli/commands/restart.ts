/**
 * `shoal restart NAME...`: gives each task a new container, one after the other. The old container serves
 * until the new one is ready, unless the two must not run side by side.
 */

import { defaultsOf } from '../actions/defaults.ts';
import { restartAll } from '../actions/services/restart.ts';
import { checkoutHere } from '../actions/services/restart-checks.ts';
import type { Context } from '../connection/context.ts';
import { downtimeOption, type WaitOptions, withWaitOptions } from '../follow/wait/settle.ts';
import { type CommandModule, NAMES_HELP } from './command.ts';

async function restart(context: Context, names: string[], options: WaitOptions): Promise<number> {
  const { data: scope } = await context.call('GET /services', {});
  const target = { names, named: names, scope, ...checkoutHere(context) };
  return restartAll(context, target, { ...defaultsOf('shoal', 'restart'), ...options });
}

export const examples: CommandModule['examples'] = [
  ['shoal restart shop_web.2', 'restart one task'],
  ['shoal restart shop_web shop_db', 'restart two services, one task after the other'],
  ['shoal restart shop', 'restart a whole stack, in the order of depends_on'],
];

export const define: CommandModule['define'] = (command, act) => {
  withWaitOptions(command)
    .addOption(downtimeOption())
    .argument('<names...>', NAMES_HELP)
    .action((names: string[], waitOptions: WaitOptions) =>
      act((context) => restart(context, names, waitOptions)),
    );
};
