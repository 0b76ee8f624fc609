/** `shoal rollback SERVICE`: returns a service to the image and container settings of an earlier version. */
import { InvalidArgumentError } from 'commander';
import type { Context } from '../context.ts';
import { CommandError } from '../failure.ts';
import { monitorQuery, type ReleaseOptions, withReleaseOptions } from '../wait/settle.ts';
import type { CommandModule } from './command.ts';
import { withGoneImages } from './history.ts';
import { follow } from './update.ts';

const parseNumber = (text: string): number => {
  if (!/^[1-9]\d{0,8}$/.test(text))
    throw new InvalidArgumentError('Expected a version number from `shoal history`.');
  return Number(text);
};

/** Refuses a version whose built image no host has, since its tasks would wait for ever (rule N22). */
export async function refuseGoneImage(context: Context, service: string, to: number): Promise<void> {
  const { data } = await context.call('GET /services/:service/history', { params: { service } });
  const [version] = await withGoneImages(
    context,
    data.filter(({ number, current }) => number === to && !current),
  );
  if (!version?.isImageGone) return;
  const message = `no host has ${version.image}, the built image of version ${to}: choose another version of \`shoal history ${service}\`, or build its sources again by \`shoal deploy --build\``;
  throw new CommandError({ code: 'NOT_FOUND', message });
}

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
      act(async (context) => {
        const { to } = options;
        if (to !== undefined) await refuseGoneImage(context, service, to);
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
