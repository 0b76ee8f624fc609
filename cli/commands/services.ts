/** `shoal services`: lists services. */

import { listServices } from '../actions/services/list.ts';
import type { CommandModule } from './command.ts';

export const examples: CommandModule['examples'] = [
  ['shoal service ls', 'list all services'],
  ['shoal service ls --stack shop', 'list the services of one stack'],
];

export const define: CommandModule['define'] = (command, act) => {
  command
    .option('--stack <stack>', 'only services of this stack')
    .action(({ stack }: { stack?: string }) => act((context) => listServices(context, stack)));
};
