/**
 * `shoal history NAME`: lists the deploys of a stack, or the versions of a service that `shoal rollback --to`
 * can go back to.
 */

import type { StackDeployInfo } from '../../protocol/base/contract/stacks.ts';
import { imageWithShortDigest } from '../../protocol/base/formats/image-name.ts';
import { fixText } from '../../protocol/base/words/fixes.ts';
import { type Version, withGoneImages } from '../actions/services/gone-images.ts';
import { stackNamed } from '../actions/services/stack-named.ts';
import { sanitizeLine } from '../base/output/harmless.ts';
import { oneLine, type Style, since } from '../base/output/output.ts';
import { table, wrap } from '../base/output/table.ts';
import {
  failureCauseOf,
  type Shipped,
  shipperText,
  shownVerdictOf,
  verdictText,
} from '../base/words/shipment.ts';
import { type Context, show } from '../connection/context.ts';
import { type CommandModule, STACKS_HELP } from './command.ts';

const INDENT = '    ';

/** One deploy or version. Its `details` are too long for columns, so they get lines below its row. */
interface Entry {
  shipped: Shipped;
  number: string;
  details: string[];
}

function versionEntry(version: Version): Entry {
  const { number, image, changes, current, returnsTo, isImageGone } = version;
  const details = [`image: ${imageWithShortDigest(image)}${isImageGone ? ' (no longer on any host)' : ''}`];
  if (changes.length > 0) details.push(`changed: ${changes.join('; ')}`);
  if (returnsTo !== undefined) details.push(`back to version ${returnsTo}, now numbered ${number}`);
  return { shipped: version, number: current ? `${number} (now)` : String(number), details };
}

const deployEntry = (deploy: StackDeployInfo): Entry => ({
  shipped: deploy,
  number: String(deploy.number),
  details: deploy.services.map(
    ({ service, result, changes }) => `${service}: ${changes.join('; ') || result}`,
  ),
});

const plain = (text: string): string => oneLine(sanitizeLine(text));

function cellsOf({ shipped, number }: Entry): string[] {
  const { at, commit = '', message = '' } = shipped;
  const verdict = shownVerdictOf(shipped);
  const age = at === null ? '' : `${since(at)} ago`;
  return [number, age, verdict ? verdictText(verdict) : '', shipperText(shipped), commit, message].map(plain);
}

function detailLines({ shipped, details }: Entry, { columns = Number.POSITIVE_INFINITY }: Style): string[] {
  const cause = failureCauseOf(shipped);
  const all = cause ? [...details, `cause: ${cause}`] : details;
  return all.flatMap((text) => wrap(plain(text), columns - INDENT.length)).map((line) => INDENT + line);
}

/** Leaves out the columns that are empty in all rows. */
function historyTable(first: [string, string], entries: Entry[], style: Style): string {
  const cells = entries.map(cellsOf);
  const used = (row: string[]): string[] => row.filter((_, column) => cells.some((one) => one[column]));
  const text = table(used([...first, 'verdict', 'by', 'commit', 'message']), cells.map(used), style);
  // The further lines of a wrapped row are indented.
  const [head, ...rows] = text.split(/\n(?=\S)/);
  return [head, ...entries.flatMap((entry, index) => [rows[index], ...detailLines(entry, style)])].join('\n');
}

const restoreLines = (noun: string, all: readonly Shipped[]): string =>
  all.map(({ number, restore }) => (restore ? `\n${noun} ${number}: ${fixText(restore)}` : '')).join('');

async function stackHistory(context: Context, stack: string): Promise<void> {
  show(context, await context.call('GET /stacks/:stack/history', { params: { stack } }), (deploys) =>
    deploys.length === 0
      ? `no deploy of ${stack} is recorded: \`shoal history SERVICE\` lists the versions of a service`
      : historyTable(['deploy', 'when'], deploys.map(deployEntry), context.style) +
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
      historyTable(['version', 'since'], versions.map(versionEntry), context.style) +
      restoreLines('version', versions),
  );
};

export const examples: CommandModule['examples'] = [
  [
    'shoal history shop',
    'list the last deploys of a stack: how each ended, who shipped it and what it changed',
  ],
  ['shoal history shop_web', 'show when each version was created, who made it and what it changed'],
];

export const define: CommandModule['define'] = (command, act) => {
  command
    .argument('<service|stack>', STACKS_HELP)
    .action((service: string) => act((context) => history(context, service)));
};
