/** `shoal events [-f]`: prints what happened in the mesh and why, as seen by all hosts that answer. */

import type { EventGap, EventInfo } from '../../protocol/base/contract/api.ts';
import { UsageError } from '../base/failure.ts';
import { writeTo } from '../base/io.ts';
import { escaped } from '../base/output/harmless.ts';
import { oneLine, type Style } from '../base/output/output.ts';
import { wrap } from '../base/output/table.ts';
import { endOnInterrupt } from '../base/process/interrupt.ts';
import { parseMoment } from '../base/text/moment.ts';
import { toneOfEvent } from '../base/words/event-tone.ts';
import type { Context } from '../connection/context.ts';
import { type CommandModule, STACKS_HELP } from './command.ts';

interface Options {
  follow?: boolean;
  since?: number;
  until?: number;
  service?: string;
  host?: string;
  user?: string;
}

const DEFAULT_MS = 3_600_000;

const isGap = (line: EventInfo | EventGap): line is EventGap => line.kind === 'gap';

/** `service.rolled-back`, the longest kind so far. */
const MAX_KIND_WIDTH = 19;

const paintOf = (kind: string, style: Style): ((text: string) => string) => {
  const tone = toneOfEvent(kind);
  return tone ? style[tone] : (text) => text;
};

/** Formats an event for programs and files: full time, kind and text in one line. */
const wholeLine = ({ at, kind, text }: EventInfo, style: Style): string =>
  `${style.dim(at)}  ${paintOf(kind, style)(kind.padEnd(MAX_KIND_WIDTH))}  ${oneLine(text)}`;

/** `12:00:05  ` */
const TIME_LETTERS = 10;

/** Formats events for a terminal: the time of day, a heading for each new day, and wrapped text. */
const createReader = (style: Style) => {
  let shown = '';
  return ({ at, kind, text }: EventInfo): string => {
    const [day = '', time = ''] = at.split('T');
    const heading = day === shown ? '' : `${style.bold(`${day}, UTC`)}\n`;
    shown = day;
    const lines = wrap(oneLine(text), (style.columns ?? 80) - TIME_LETTERS).map(paintOf(kind, style));
    return `${heading}${style.dim(time.slice(0, 8))}  ${lines.join(`\n${' '.repeat(TIME_LETTERS)}`)}`;
  };
};

const show = async (context: Context, options: Options): Promise<void> => {
  const { follow, service, host, user, until } = options;
  if (follow) endOnInterrupt();
  const since = options.since ?? (follow ? undefined : Date.now() - DEFAULT_MS);
  const query = { follow, sinceMs: since, untilMs: until, service, host, user };
  const { io, json, style } = context;
  const read =
    style.columns === undefined ? (line: EventInfo) => wholeLine(line, style) : createReader(style);
  for await (const line of context.events({ query })) {
    if (json) await writeTo(io.stdout, `${escaped(JSON.stringify(line))}\n`);
    else if (isGap(line)) await writeTo(io.stderr, `shoal: ${oneLine(line.text)}\n`);
    else await writeTo(io.stdout, `${style.safe(read(line))}\n`);
  }
};

export const examples: CommandModule['examples'] = [
  ['shoal events', 'show the last hour'],
  ['shoal events shop', 'show the last hour of a stack'],
  ['shoal events -f shop_web', 'follow one service'],
  ['shoal events --since 2d --host h3', 'show the last two days of one host'],
];

export const define: CommandModule['define'] = (command, act) => {
  const moment = (text: string): number => parseMoment(text);
  command
    .argument('[service|stack]', STACKS_HELP)
    .option('-f, --follow', 'keep printing new events')
    .option(
      '--since <when>',
      'only events after this time, such as 10m or 2026-01-31 (default: 1h, with -f from now on)',
      moment,
    )
    .option('--until <when>', 'only events before this time, such as 10m or 2026-01-31', moment)
    .option('--service <service>', 'only events of this service or stack')
    .option('--host <host>', 'only events of this host')
    .option('--user <user>', 'only changes that this user requested')
    .action((name: string | undefined, options: Options) =>
      act((context) => {
        if (name !== undefined && options.service !== undefined)
          throw new UsageError('specify either a name or --service, not both');
        return show(context, { service: name, ...options });
      }),
    );
};
