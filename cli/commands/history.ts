/**
 * `shoal history NAME`: lists the deploys of a stack, or the versions of a service that `shoal rollback --to`
 * can go back to.
 */

import type { StackDeployInfo } from '../../protocol/base/contract/stacks.ts';
import { imageWithShortDigest } from '../../protocol/base/formats/image-name.ts';
import { fixText } from '../../protocol/base/words/fixes.ts';
import { type Version, withGoneImages } from '../actions/services/gone-images.ts';
import { stackNamed } from '../actions/services/stack-named.ts';
import { since } from '../base/output/output.ts';
import { table } from '../base/output/table.ts';
import { type Context, show } from '../connection/context.ts';
import { type CommandModule, STACKS_HELP } from './command.ts';

function row(version: Version): string[] {
  const { number, at, by, image, changes, current, returnsTo, isImageGone } = version;
  const failure = version.failed ?? version.updateFailure;
  const remarks = [...changes];
  if (returnsTo !== undefined) remarks.push(`back to version ${returnsTo}, now numbered ${number}`);
  if (failure !== undefined) remarks.push(`failed: ${failure}`);
  return [
    current ? `${number} (now)` : String(number),
    at === null ? '' : `${since(at)} ago`,
    by ?? '',
    imageWithShortDigest(image) + (isImageGone ? ' (no longer on any host)' : ''),
    remarks.join('; '),
  ];
}

const deployRows = ({ number, at, by, caller, services }: StackDeployInfo): string[][] =>
  services.map(({ service, result, changes }, line) => [
    ...(line === 0 ? [String(number), `${since(at)} ago`, caller ? `${caller} on ${by}` : by] : ['', '', '']),
    service,
    changes.join('; ') || result,
  ]);

const restoreLines = (noun: string, all: readonly (StackDeployInfo | Version)[]): string =>
  all.map(({ number, restore }) => (restore ? `\n${noun} ${number}: ${fixText(restore)}` : '')).join('');

async function stackHistory(context: Context, stack: string): Promise<void> {
  show(context, await context.call('GET /stacks/:stack/history', { params: { stack } }), (deploys) =>
    deploys.length === 0
      ? `no deploy of ${stack} is recorded: \`shoal history SERVICE\` lists the versions of a service`
      : table(['deploy', 'when', 'by', 'service', 'changed'], deploys.flatMap(deployRows), context.style) +
        restoreLines('deploy', deploys),
  );
}

const history = async (context: Context, service: string): Promise<void> => {
  const stack = await stackNamed(context, service);
  if (stack !== null) return stackHistory(context, stack);
  const envelope = await context.call('GET /services/:service/history', { params: { service } });
  const data = await withGoneImages(context, envelope.data);
  show(
    context,
    { ...envelope, data },
    (versions) =>
      table(['version', 'since', 'by', 'image', 'changed'], versions.map(row), context.style) +
      restoreLines('version', versions),
  );
};

export const examples: CommandModule['examples'] = [
  ['shoal history shop', 'list the last deploys of a stack, and what each has changed'],
  ['shoal history shop_web', 'show when each version was created, who made it and what it changed'],
];

export const define: CommandModule['define'] = (command, act) => {
  command
    .argument('<service|stack>', STACKS_HELP)
    .action((service: string) => act((context) => history(context, service)));
};
