/** `shoal rm SERVICE...` and `shoal rm --stack STACK`: remove services. */

import { Option } from 'commander';
import { removeServices, removeStack } from '../actions/services/remove.ts';
import { UsageError } from '../base/failure.ts';
import { YES_HELP } from '../connection/consent.ts';
import { type CommandModule, sameAs } from './command.ts';

export const examples: CommandModule['examples'] = [
  ['shoal service rm shop_web shop_db', 'remove two services'],
];

export const define: CommandModule['define'] = (command, act) => {
  command
    .argument('[services...]', 'services to remove')
    .addOption(new Option('--stack <stack>', sameAs('shoal stack rm STACK')).hideHelp())
    .option('--yes', YES_HELP)
    .action((services: string[], { stack, yes }: { stack?: string; yes?: boolean }) =>
      act((context) => {
        if (stack !== undefined && services.length > 0)
          throw new UsageError('specify either services or --stack, not both');
        if (stack !== undefined) return removeStack(context, stack, yes);
        if (services.length === 0)
          throw new UsageError(
            'specify the services to remove, or remove a stack with `shoal stack rm STACK`',
          );
        return removeServices(context, services, yes);
      }),
    );
};
