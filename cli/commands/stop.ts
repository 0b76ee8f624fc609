import { stopAll } from '../actions/services/stop.ts';
import { parseTimeout, type ReleaseOptions } from '../follow/wait/settle.ts';
import { type CommandModule, STACKS_HELP } from './command.ts';

export const examples: CommandModule['examples'] = [
  ['shoal stop shop', 'stop a stack; each service stops after those that depend on it'],
  ['shoal stop shop_worker', 'stop one service; its replica count, domains and volumes are kept'],
];

export const define: CommandModule['define'] = (command, act) => {
  command
    .argument('<names...>', STACKS_HELP)
    .option('--timeout <duration>', 'longest time to wait (default: 10m)', parseTimeout)
    .option('-d, --detach', 'do not wait')
    .action((names: string[], options: ReleaseOptions) => act((context) => stopAll(context, names, options)));
};
