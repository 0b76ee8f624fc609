import { checkoutHere } from '../actions/services/restart-checks.ts';
import { startAll } from '../actions/services/start.ts';
import { type ReleaseOptions, withScaleOptions } from '../follow/wait/settle.ts';
import { type CommandModule, STACKS_HELP } from './command.ts';

export const examples: CommandModule['examples'] = [
  ['shoal start shop', 'start a stack in the order of depends_on; finished jobs do not run again'],
  ['shoal start shop_web', 'start one service, and the stopped ones that it depends on'],
];

export const define: CommandModule['define'] = (command, act) => {
  withScaleOptions(command)
    .argument('<names...>', STACKS_HELP)
    .action((names: string[], options: ReleaseOptions) =>
      act((context) => startAll(context, names, options, checkoutHere(context))),
    );
};
