// Draws a history as one page: the orders of each client over time, and below them all that happened, in
// order.
import { clockOf, type History, type Span } from './history.ts';
import type { Breach } from './promises/index.ts';

const WIDTH = 1_000;
const ROW = 16;
const COLOURS = { acknowledged: '#2a9d5c', refused: '#888888', unknown: '#d33b2f' };
const STYLE = `body { font: 14px system-ui; margin: 2em } svg { width: 100%; font-size: 10px } td { vertical-align: top;
  padding: 2px 8px } pre { margin: 0; white-space: pre-wrap; color: #555 } .step { background: #e4ecfb }
  .alert { background: #fdf1d6 } .failed { color: #b3261e }`;

const escaped = (text: string): string => text.replace(/[&<>"]/g, (sign) => `&#${sign.charCodeAt(0)};`);

interface Mark extends Span {
  row: string;
  colour: string;
  title: string;
}

function chartOf({ orders, steps, verdicts }: History): string {
  const marks: Mark[] = [
    ...steps.map((step) => ({ ...step, row: `steps`, colour: '#3565c880', title: step.name })),
    ...verdicts.map(({ at, host, code }) => ({
      ...{ at, end: at, row: `status on ${host}`, title: `ended with ${code}` },
      colour: code === 0 ? COLOURS.acknowledged : COLOURS.unknown,
    })),
    ...orders.map(({ at, stack, way, client, outcome, error }) => ({
      ...{ at, end: at, row: `${stack}, ${way}, ${client}`, colour: COLOURS[outcome] },
      title: error ?? outcome,
    })),
  ];
  const rows = [...new Set(marks.map(({ row }) => row))].toSorted();
  const times = marks.map(({ at }) => at).toSorted((a, b) => a - b);
  const [first = 0, last = 1] = [times[0], times.at(-1)];
  const x = (at: number): number =>
    Math.round((10 * WIDTH * (Math.min(at, last) - first)) / (last - first)) / 10;
  const labels = rows.map((row, index) => `<text x="-160" y="${index * ROW + 11}">${escaped(row)}</text>`);
  const bars = marks.map(
    ({ at, end, row, colour, title }) =>
      `<rect x="${x(at)}" y="${rows.indexOf(row) * ROW}" width="${Math.max(1.5, x(end) - x(at))}" height="${ROW - 3}"
        fill="${colour}"><title>${clockOf(at)} ${escaped(title)}</title></rect>`,
  );
  return `<svg viewBox="-160 0 ${WIDTH + 165} ${rows.length * ROW}">${labels.join('')}${bars.join('')}</svg>`;
}

function tableOf({ steps, commands, alerts }: History): string {
  const seconds = ({ at, end }: Span): string => `${Math.round((end - at) / 1_000)} s`;
  const rows = [
    ...steps.map((step) => ({
      at: step.at,
      kind: 'step',
      text: `round ${step.round}: ${step.name}, ${seconds(step)}`,
      more: '',
    })),
    ...alerts.map(({ at, text }) => ({ at, kind: 'alert', text: `alert: ${text}`, more: '' })),
    ...commands.map((command) => ({
      ...{ at: command.at, kind: command.code === 0 ? '' : 'failed', more: command.output },
      text: `${command.host}$ ${command.line} (${command.code ?? 'killed'}, ${seconds(command)})`,
    })),
  ].toSorted((a, b) => a.at - b.at);
  const cells = rows.map(
    ({ at, kind, text, more }) =>
      `<tr class="${kind}"><td>${clockOf(at)}<td>${escaped(text)}<pre>${escaped(more)}</pre>`,
  );
  return `<table>${cells.join('\n')}</table>`;
}

export const timelineOf = (history: History, breaches: readonly Breach[]): string =>
  [
    `<!doctype html><meta charset="utf-8"><title>A chaos run</title><style>${STYLE}</style>`,
    ...breaches.map(({ promise, text }) => `<h2>${escaped(promise)}</h2><p>${escaped(text)}</p>`),
    '<p>Green: acknowledged. Grey: refused. Red: failed or unknown. Point at a mark to read it. Times are UTC.</p>',
    chartOf(history),
    tableOf(history),
  ].join('\n');
