/** `shoal rollback SERVICE`: returns a service to the image and container settings of an earlier version. */
import { InvalidArgumentError } from 'commander';
import { monitorQuery, type ReleaseOptions, withReleaseOptions } from '../settle.ts';
import type { CommandModule } from './command.ts';
import { follow } from './update.ts';

const parseNumber = (text: string): number => {
  if (!/^[1-9]\d{0,8}$/.test(text))
    throw new InvalidArgumentError('Expected a version number from `shoal history`.');
  return Number(text);
};

export const examples: CommandModule['examples'] = [
  ['shoal rollback shop_web', 'return to the image, environment and ports before the last change'],
  ['shoal rollback shop_web --to 3', 'return to a version that `shoal history shop_web` lists'],
];

export const define: CommandModule['define'] = (command, act) => {
  withReleaseOptions(command)
    .argument('<service>', 'name of the service')
    .option(
      '--to <number>',
      'version number from `shoal history` (default: the version before the last change)',
      parseNumber,
    )
    .action((service: string, options: ReleaseOptions & { to?: number }) =>
      act((context) => {
        const { to } = options;
        const body = to === undefined ? {} : { to };
        const answer = context.call('POST /services/:service/rollback', {
          params: { service },
          body,
          query: monitorQuery(options),
        });
        return follow(context, answer, options);
      }),
    );
};
