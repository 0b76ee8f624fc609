/**
 * `shoal rollback NAME`: returns a service to an earlier version, or takes back the last deploy of a stack.
 */

import { InvalidArgumentError } from 'commander';
import { shoalCommand } from '../../protocol/base/text/shell-word.ts';
import { withGoneImages } from '../actions/services/gone-images.ts';
import { stackNamed } from '../actions/services/stack-named.ts';
import { CommandError, UsageError } from '../base/failure.ts';
import { oneLine } from '../base/output/output.ts';
import { createConsent, YES_HELP } from '../connection/consent.ts';
import type { Context } from '../connection/context.ts';
import { authorQuery } from '../follow/shipment.ts';
import { follow, followAll, withEarlierProblems } from '../follow/wait/changes.ts';
import { type ReleaseOptions, releaseQuery, withReleaseOptions } from '../follow/wait/settle.ts';
import { type CommandModule, STACKS_HELP } from './command.ts';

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
  const message = `no host has ${version.image}, the built image of version ${to}: choose another version from \`${shoalCommand('history', service)}\`, or build its sources again with \`shoal deploy --build\``;
  throw new CommandError({ code: 'NOT_FOUND', message });
}

type Options = ReleaseOptions & { to?: number; yes?: boolean };

async function rollbackStack(context: Context, stack: string, options: Options): Promise<number> {
  if (options.to !== undefined)
    throw new UsageError(
      `${stack} is a stack, and --to takes a version of one service: specify that service`,
    );
  const params = { stack };
  const { data: plan } = await context.call('GET /stacks/:stack/rollback', { params });
  for (const { service, to } of plan.returns) if (to !== null) await refuseGoneImage(context, service, to);
  const body = { deploy: plan.deploy.number };
  const waitOptions = await withEarlierProblems(context, { ...options, isQuiet: !context.json });
  const query = { ...releaseQuery(options), ...(await authorQuery(context.io)) };
  const answer = await createConsent(context, options.yes).send((confirm) =>
    context.call('POST /stacks/:stack/rollback', { params, body, query: { ...query, confirm } }),
  );
  const { services, ...done } = answer.data;
  const envelope = { ...answer, data: { ...done, services: services.map(({ result }) => result) } };
  if (!context.json)
    for (const { service, why } of done.stays) context.tell(`note: ${service}: ${oneLine(why)}`);
  if (services.length > 0) return followAll(context, services, waitOptions, envelope);
  const message = `deploy ${plan.deploy.number} of ${stack} has nothing left to roll back: \`${shoalCommand('history', stack)}\` lists what it changed, which you can undo by deploying the previous compose file`;
  throw new CommandError({ code: 'BAD_REQUEST', message });
}

export const examples: CommandModule['examples'] = [
  ['shoal rollback shop', 'undo the last deploy of a stack'],
  ['shoal rollback shop_web', 'return to the image, environment, ports and domains before the last change'],
  ['shoal rollback shop_web --to 3', 'return to a version that `shoal history shop_web` lists'],
];

export const define: CommandModule['define'] = (command, act) => {
  withReleaseOptions(command)
    .argument('<service|stack>', STACKS_HELP)
    .option(
      '--to <number>',
      'for a service: version number from `shoal history` (default: the version before the last change, skipping failed updates)',
      parseNumber,
    )
    .option('--yes', YES_HELP)
    .action((service: string, options: Options) =>
      act(async (context) => {
        const stack = await stackNamed(context, service);
        if (stack !== null) return rollbackStack(context, stack, options);
        const { to } = options;
        if (to !== undefined) await refuseGoneImage(context, service, to);
        const body = to === undefined ? {} : { to };
        const waitOptions = await withEarlierProblems(context, { ...options, isQuiet: !context.json });
        const query = { ...releaseQuery(options), ...(await authorQuery(context.io)) };
        const params = { service };
        const answer = createConsent(context, options.yes).send((confirm) =>
          context.call('POST /services/:service/rollback', { params, body, query: { ...query, confirm } }),
        );
        return follow(context, answer, waitOptions);
      }),
    );
};
