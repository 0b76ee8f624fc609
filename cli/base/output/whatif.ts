/** Shows the answer of `shoal whatif`: one case in full, or the loss of each host in one table. */

import type { Outage, WhatIfCase, WhatIfReport, WhatIfTask } from '../../../protocol/base/contract/whatif.ts';
import { shoalCommand } from '../../../protocol/base/text/shell-word.ts';
import {
  caseSummary,
  notesOf,
  scenarioText,
  TIGHT_FIT_NOTE,
  WHATIF_HEADINGS,
} from '../words/whatif-words.ts';
import { count, oneLine, type Style } from './output.ts';
import { type Cell, table } from './table.ts';

type Outcome = WhatIfTask['outcome'];

const section = (title: string, head: string[], rows: Cell[][], style: Style): string[] =>
  rows.length === 0 ? [] : [`${style.bold(`${title}:`)}\n${table(head, rows, style)}`];

const having = (tasks: readonly WhatIfTask[], outcome: Outcome): WhatIfTask[] =>
  tasks.filter((task) => task.outcome === outcome);

const darkRow = ({ type, name, service, isBrief }: Outage): string[] => [
  `${type} ${name}`,
  service,
  isBrief ? 'until its replacement runs' : 'stays unavailable',
];

function frame(
  answer: WhatIfReport,
  parts: string[],
  notes: string[],
  verdict: string,
  style: Style,
): string {
  const { tasks, dark } = answer.today;
  const waiting = tasks.map(({ task, why }) => [task, why ?? '']);
  return [
    ...parts,
    ...section('Already waiting now', ['task', 'why'], waiting, style),
    ...section(
      'Already unavailable now',
      ['name', 'service'],
      dark.map((one) => darkRow(one).slice(0, 2)),
      style,
    ),
    [
      ...[...notes, ...answer.notes].map((note) => `note: ${oneLine(note)}`),
      (answer.fits ? style.bold : style.bad)(verdict),
    ].join('\n'),
  ].join('\n\n');
}

export function caseText(answer: WhatIfReport, style: Style): string {
  const [one] = answer.cases as [WhatIfCase];
  const parts = (Object.keys(WHATIF_HEADINGS) as Outcome[]).flatMap((outcome) => {
    const isMoved = outcome === 'moves';
    const rows = having(one.tasks, outcome).map(({ task, from, to, why }) =>
      [task, from, ...(isMoved ? [to] : []), why].map((text) => text ?? ''),
    );
    return section(
      WHATIF_HEADINGS[outcome],
      ['task', 'from', ...(isMoved ? ['to', 'note'] : ['why'])],
      rows,
      style,
    );
  });
  const dark = section('Would be unavailable', ['name', 'service', 'how long'], one.dark.map(darkRow), style);
  return frame(
    answer,
    [...parts, ...dark],
    notesOf(one),
    `${scenarioText(one)}, ${caseSummary(one, answer)}.`,
    style,
  );
}

export function summaryText(answer: WhatIfReport, style: Style): string {
  const { cases } = answer;
  const rows = cases.map(({ lose, tasks, dark, fits }): Cell[] => [
    lose.join(),
    String(having(tasks, 'moves').length),
    { text: String(having(tasks, 'no-host').length), paint: fits ? String : style.bad },
    String(having(tasks, 'data').length),
    dark.flatMap(({ name, isBrief }) => (isBrief ? [] : name)).join(', '),
  ]);
  const listed = (title: string, isListed: (task: WhatIfTask) => boolean): string[] =>
    section(
      title,
      ['without', 'task', 'why'],
      cases.flatMap(({ lose, tasks }) =>
        tasks.filter(isListed).map(({ task, why }) => [lose.join(), task, why ?? '']),
      ),
      style,
    );
  const parts = [
    table(['without', 'move', 'find no host', 'wait for data', 'stay unavailable'], rows, style),
    ...listed(WHATIF_HEADINGS['no-host'], ({ outcome }) => outcome === 'no-host'),
    ...listed(WHATIF_HEADINGS.data, ({ outcome }) => outcome === 'data'),
    ...listed(WHATIF_HEADINGS.paused, ({ outcome }) => outcome === 'paused'),
    ...listed('Would move, with a warning', ({ outcome, why }) => outcome === 'moves' && why !== null),
  ];
  const tight = cases.filter(({ isTight }) => isTight).flatMap(({ lose }) => lose);
  const notes = tight.length > 0 ? [`without ${tight.join(' or ')} ${TIGHT_FIT_NOTE}`] : [];
  return frame(answer, parts, notes, summaryOf(answer), style);
}

function summaryOf({ cases, fits, today }: WhatIfReport): string {
  const unfit = cases.filter((one) => !one.fits).flatMap(({ lose }) => lose);
  if (unfit.length > 0)
    return `A task would have no host to run on if ${unfit.join(' or ')} failed: \`${shoalCommand('whatif', '--lose', unfit[0]!)}\` shows more.`;
  if (!fits) return `Even now, no host can run ${count(having(today.tasks, 'no-host').length, 'task')}.`;
  const pausing = cases.filter(({ tasks }) => having(tasks, 'paused').length > 0).flatMap(({ lose }) => lose);
  if (pausing.length > 0)
    return `Tasks on other hosts would be paused if ${pausing.join(' or ')} failed: \`${shoalCommand('whatif', '--lose', pausing[0]!)}\` shows more.`;
  const hasData = cases.some(({ tasks }) => having(tasks, 'data').length > 0);
  return `After the loss of any one host, every task${hasData ? ' that does not wait for its data' : ''} would find a host.`;
}
