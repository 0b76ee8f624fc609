/** `shoal why SERVICE[.SLOT]`: explains where each task runs, and which hosts were compared or ruled out. */

import type { PlacementInfo } from '../../protocol/base/contract/why.ts';
import { durationText } from '../../protocol/base/text/duration-text.ts';
import { autoscaleText } from '../../protocol/base/words/autoscale.ts';
import { strainText } from '../../protocol/base/words/strain.ts';
import { candidateHostsOf, explainPlacement } from '../../protocol/base/words/why.ts';
import { oneLine, type Style, wholePercent } from '../base/output/output.ts';
import { type Cell, table } from '../base/output/table.ts';
import { type Context, show } from '../connection/context.ts';
import { fixLines } from '../follow/problem-text.ts';
import { tellIfScheduled } from '../follow/schedule-hint.ts';
import type { CommandModule } from './command.ts';

const INDENT = '  ';
const indent = (text: string): string => text.replace(/^/gm, INDENT);
const narrower = (style: Style): Style => ({
  ...style,
  columns: style.columns && style.columns - INDENT.length,
});

const section = (context: Context, head: readonly string[], rows: readonly (readonly Cell[])[]): string[] =>
  rows.length === 0 ? [] : [indent(table(head, rows, narrower(context.style)))];

const hostRows = (info: PlacementInfo, context: Context): Cell[][] =>
  candidateHostsOf(info).map(({ host, isChosen, load, ageMs, tasks, strain }) => [
    host,
    isChosen ? { text: 'chosen', paint: context.style.good } : 'not chosen',
    String(tasks ?? ''),
    load ? wholePercent(load.cpuMille) : '',
    load ? wholePercent(load.memoryMille) : '',
    typeof ageMs === 'number' ? `${durationText(ageMs)} before the choice` : '',
    strainText(strain),
  ]);

function explain(info: PlacementInfo, context: Context): string {
  const [lead = '', ...more] = explainPlacement(info).map((sentence) => oneLine(sentence));
  const refusals = info.refused.map(({ host, reason }) => [host, reason]);
  return [
    ...(info.autoscale ? [`${info.task.replace(/\.\d+$/, '')} ${autoscaleText(info.autoscale)}\n`] : []),
    context.style.bold(lead),
    ...more.map(indent),
    ...section(
      context,
      ['host', 'result', 'tasks', 'cpu', 'memory', 'measured', 'condition'],
      hostRows(info, context),
    ),
    ...section(context, ['ruled out', 'reason'], refusals),
  ].join('\n');
}

function explainAll(infos: readonly PlacementInfo[], context: Context): string {
  const fixes = fixLines(infos.map((info) => info.fixes ?? [])).join('\n');
  return [...infos.map((info) => explain(info, context)), fixes].filter(Boolean).join('\n\n');
}

export const examples: CommandModule['examples'] = [
  ['shoal why shop_web', 'explain where the tasks of a service run'],
  ['shoal why shop_web.2', 'explain one task: which hosts could run it, and which could not'],
];

export const define: CommandModule['define'] = (command, act) => {
  command.argument('<target>', 'SERVICE, SERVICE.REPLICA or STACK').action((target: string) =>
    act(async (context) => {
      const envelope = await context.call('GET /why/:target', { params: { target } });
      show(context, envelope, (infos) =>
        infos.length === 0 ? `${target} has no tasks` : explainAll(infos, context),
      );
      if (envelope.data.length === 0) await tellIfScheduled(context, target);
    }),
  );
};
