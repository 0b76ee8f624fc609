/** `shoal why SERVICE[.SLOT]`: explains where each task runs, with the bids, refusals and loads that decided it. */

import type { WhyInfo } from '../../protocol/base/contract/why.ts';
import { strainText } from '../../protocol/base/words/strain.ts';
import { mille, oneLine, type Style, span } from '../base/output/output.ts';
import { type Cell, table } from '../base/output/table.ts';
import { type Context, show } from '../connection/context.ts';
import { tellIfScheduled } from '../follow/schedule-hint.ts';
import type { CommandModule } from './command.ts';

const headline = ({ task, holder, state, message }: WhyInfo, context: Context): string => {
  const place = holder === null ? '' : ` on ${holder}`;
  const reason = message === null ? '' : `: ${oneLine(message)}`;
  return context.style.bold(`${task} is ${state}${place}${reason}`);
};

const INDENT = '  ';
const indent = (text: string): string => text.replace(/^/gm, INDENT);
const narrower = (style: Style): Style => ({
  ...style,
  columns: style.columns && style.columns - INDENT.length,
});

/** Formats a score as a fraction of 1, which is the best score. */
const share = (score: number): string => (score / 1e6).toFixed(3);

const section = (context: Context, head: readonly string[], rows: readonly (readonly Cell[])[]): string[] =>
  rows.length === 0 ? [] : [indent(table(head, rows, narrower(context.style)))];

const bidRows = (info: WhyInfo, context: Context): Cell[][] =>
  info.bids.map(({ host, score, term, won, parts = [] }) => [
    host,
    share(score),
    String(term),
    won ? { text: 'won', paint: context.style.good } : 'lost',
    parts.map((part) => `${part.name} ${share(part.score)}`).join(' + '),
  ]);

const loadRows = (info: WhyInfo): string[][] =>
  info.loads.map(({ host, load, ageMs, tasks, strain }) => [
    host,
    load ? mille(load.cpuMille) : '',
    load ? mille(load.memoryMille) : '',
    String(tasks),
    ageMs === null ? 'unknown' : `${span(ageMs)} before the bids`,
    strainText(strain),
  ]);

const explain = (info: WhyInfo, context: Context): string =>
  [
    headline(info, context),
    ...(info.decidedBy ? [indent(oneLine(info.decidedBy.text))] : []),
    ...section(context, ['bid of', 'score', 'term', 'result', 'made of'], bidRows(info, context)),
    ...section(
      context,
      ['refused by', 'filter', 'reason'],
      info.refused.map(({ host, filter, reason }) => [host, filter, reason]),
    ),
    ...section(context, ['load of', 'cpu', 'memory', 'tasks', 'reported', 'strain'], loadRows(info)),
  ].join('\n');

export const examples: CommandModule['examples'] = [
  ['shoal why shop_web', 'explain where the tasks of a service run'],
  ['shoal why shop_web.2', 'explain one task: which hosts could run it, and which could not'],
];

export const define: CommandModule['define'] = (command, act) => {
  command.argument('<target>', 'SERVICE, SERVICE.REPLICA or STACK').action((target: string) =>
    act(async (context) => {
      const envelope = await context.call('GET /why/:target', { params: { target } });
      show(context, envelope, (infos) =>
        infos.length === 0
          ? `${target} has no tasks`
          : infos.map((info) => explain(info, context)).join('\n\n'),
      );
      if (envelope.data.length === 0) await tellIfScheduled(context, target);
    }),
  );
};
