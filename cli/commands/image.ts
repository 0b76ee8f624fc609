/**
 * `shoal image ls|prune|updates`: commands for the images on all hosts, and for those that services wait for.
 */

import { Option } from 'commander';
import type { AutoUpdateInfo } from '../../protocol/base/contract/auto-update.ts';
import type { ImageInfo, ImageList } from '../../protocol/base/contract/images.ts';
import { formatInterval } from '../../protocol/base/formats/auto-update.ts';
import { formatBytes } from '../../protocol/base/text/bytes.ts';
import { EXIT } from '../base/failure.ts';
import { oneLine, since } from '../base/output/output.ts';
import { table } from '../base/output/table.ts';
import { type Context, show } from '../connection/context.ts';
import type { CommandModule } from './command.ts';

/** Longer than the agent waits for other hosts. */
const LIST_MS = 20_000;
const PRUNE_MS = 130_000;

const USES: Record<ImageInfo['use'], string> = {
  current: 'current version',
  container: 'a container',
  deploying: 'a deploy in progress',
  history: 'previous version',
  tagged: "a user's tag",
  unused: 'nothing',
};

const short = (id: string): string => id.replace(/^sha256:/, '').slice(0, 12);
const nameOf = ({ names }: ImageInfo): string =>
  names.find((name) => !name.includes('@')) ?? names[0]?.replace(/(@sha256:.{12}).*/, '$1') ?? '<none>';

const row = (image: ImageInfo): string[] => [
  nameOf(image),
  image.host,
  short(image.id),
  formatBytes(image.bytes),
  image.origin ?? 'user',
  USES[image.use],
  image.services.join(', '),
];

const tellGaps = (context: Context, { silent, faults }: ImageList): void => {
  if (context.json) return;
  for (const { host, reason } of silent) context.tell(`no answer from ${host}: ${oneLine(reason)}`);
  for (const { host, reason } of faults) context.tell(`${host} ${oneLine(reason)}`);
};

const list = async (context: Context): Promise<void> => {
  const envelope = await context.call('GET /images', { deadlineMs: LIST_MS });
  const head = ['image', 'host', 'id', 'size', 'origin', 'needed by', 'service'];
  show(context, envelope, ({ images }) =>
    images.length === 0 ? 'no images of services were found' : table(head, images.map(row), context.style),
  );
  tellGaps(context, envelope.data);
};

const prune = async (context: Context): Promise<number> => {
  const envelope = await context.call('POST /images/prune', { deadlineMs: PRUNE_MS });
  const line = (image: ImageInfo): string =>
    `removed ${nameOf(image)} on ${image.host} (${formatBytes(image.bytes)})`;
  show(context, envelope, ({ images }) => images.map(line).join('\n') || 'nothing was removed');
  const { data } = envelope;
  tellGaps(context, data);
  return data.silent.length + data.faults.length > 0 ? EXIT.failed : EXIT.done;
};

const updateRow = (one: AutoUpdateInfo): string[] => [
  one.image,
  one.services.join(', '),
  formatInterval(one.everyMs),
  one.checkedAt === null ? 'never' : `${since(one.checkedAt)} ago by ${one.checkedBy}`,
  short(one.digest ?? ''),
  one.message === null ? one.state : `${one.state}: ${oneLine(one.message)}`,
];

const listUpdates = async (context: Context): Promise<void> => {
  const envelope = await context.call('GET /image-updates', {});
  const head = ['image', 'services', 'every', 'checked', 'newest', 'state'];
  show(context, envelope, (all) => {
    if (all.length === 0)
      return 'no service has automatic updates: add `x-shoal: {update: {every: 1h}}` to a service';
    const errors = all.flatMap(({ image, error }) =>
      error === null ? [] : context.style.bad(`the last check of ${image} failed: ${oneLine(error)}`),
    );
    return [table(head, all.map(updateRow), context.style), ...new Set(errors)].join('\n');
  });
};

export const examples: CommandModule['examples'] = [
  ['shoal image ls', 'list the images of all hosts, and what needs them'],
  ['shoal image prune', 'remove unneeded images now, instead of waiting for the automatic cleanup'],
  ['shoal image updates', 'show when tags were checked, and which digests are pending or were rejected'],
];

export const define: CommandModule['define'] = (command, act) => {
  command.helpCommand('help [command]', 'show the help of a command');
  command
    .command('ls')
    .description('list the images on all hosts that services use or that shoal pulled or copied there')
    .action(() => act(list));
  command
    .command('prune')
    .description(
      'on all hosts, remove the images that shoal pulled or copied and that no version of a service needs any more',
    )
    // This command never asks. Scripts may give the flag of `volume prune` all the same.
    .addOption(new Option('--yes').hideHelp())
    .action(() => act(prune));
  command
    .command('updates')
    .description('list the automatic updates of services, with their last checks of the registry')
    .action(() => act(listUpdates));
};
