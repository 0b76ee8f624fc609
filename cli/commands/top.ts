/**
 * `shoal top [NAME...]`: shows the CPU and memory use of hosts and tasks, busiest first. A terminal is
 * redrawn until q or Ctrl-C. `--since` shows the past usage of hosts and services instead.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { Option } from 'commander';
import type { ApiEnvelope, UsageInfo } from '../../protocol/base/contract/api.ts';
import type { UsageHistoryInfo } from '../../protocol/base/contract/history.ts';
import { formatBytes } from '../../protocol/base/text/bytes.ts';
import { drawHistory } from '../base/output/history.ts';
import { freshnessLine, oneLine, wholePercent } from '../base/output/output.ts';
import { type Cell, table } from '../base/output/table.ts';
import { enterRawMode } from '../base/process/raw-mode.ts';
import { parseMoment } from '../base/text/moment.ts';
import { type Context, show } from '../connection/context.ts';
import { type CommandModule, NAMES_HELP, sameAs } from './command.ts';

const EVERY_MS = 2_000;
/**
 * moves the cursor to the top left and clears the screen below. Clearing the whole screen first would
 * flicker.
 */
const REDRAW = '\x1b[H\x1b[J';
const ENDS = new Set(['q', 'Q', '\x03', '\x04']);

const HOST_HEAD = ['host', 'state', 'cpu', 'memory', 'size', 'tasks'];
const TASK_HEAD = ['task', 'host', 'cpu', 'memory', 'limit'];

const DOMAIN_HEAD = ['domain', 'requests/min', 'failed', 'mean time'];

const domainRow = ({
  domain,
  requests,
  failed,
  meanMs,
}: NonNullable<UsageInfo['domains']>[number]): Cell[] => [
  domain,
  String(requests),
  String(failed),
  meanMs === null ? '' : `${meanMs} ms`,
];

const hostRow = (host: UsageInfo['hosts'][number], { style }: Context): Cell[] => [
  host.host,
  { text: host.state, paint: host.state === 'alive' ? style.good : style.bad },
  host.cpuMille === null ? '' : wholePercent(host.cpuMille),
  host.memoryMille === null ? '' : wholePercent(host.memoryMille),
  `${host.nanoCpus / 1e9} cores, ${formatBytes(host.memoryBytes)}`,
  String(host.tasks),
];

/** CPU is shown in per cent of one core, as by `docker stats`: two busy cores are 200 %. */
const taskRow = (task: UsageInfo['tasks'][number]): Cell[] => [
  task.task,
  task.host,
  wholePercent(task.cpuMille),
  formatBytes(task.memoryBytes),
  task.limitBytes === null ? '' : formatBytes(task.limitBytes),
];

const draw = ({ hosts, tasks, domains = [], silent }: UsageInfo, context: Context): string => {
  const { style } = context;
  const byName = (a: string, b: string): number => (a < b ? -1 : Number(a > b));
  const busiest = hosts.toSorted((a, b) => (b.cpuMille ?? -1) - (a.cpuMille ?? -1) || byName(a.host, b.host));
  const first = tasks.toSorted((a, b) => b.cpuMille - a.cpuMille || byName(a.task, b.task));
  const parts = [
    ...(hosts.length > 0
      ? [
          table(
            HOST_HEAD,
            busiest.map((host) => hostRow(host, context)),
            style,
          ),
        ]
      : []),
    ...(domains.length > 0 ? [table(DOMAIN_HEAD, domains.map(domainRow), style)] : []),
    first.length === 0 ? 'no task is running' : table(TASK_HEAD, first.map(taskRow), style),
    ...silent.map(({ host, reason }) => style.bad(`no metrics from ${host}: ${oneLine(reason)}`)),
  ];
  return parts.join('\n\n');
};

/** Cuts the text to the height of the terminal. Lines that scroll away could not be redrawn. */
const screen = (context: Context, { data, freshness }: ApiEnvelope<UsageInfo>): string => {
  const lines = `${draw(data, context)}\n\n${context.style.dim(freshnessLine(freshness) ?? '')}`.split('\n');
  return lines.slice(0, Math.max(3, (context.io.stdout.rows ?? 25) - 1)).join('\n');
};

/** Resolves when q, Ctrl-C or Ctrl-D is pressed. */
const keyPressed = (context: Context): Promise<void> | undefined =>
  context.io.stdin?.isTTY
    ? new Promise((resolve) => {
        context.io.stdin?.on('data', (keys: Buffer) => {
          if ([...keys.toString()].some((key) => ENDS.has(key))) resolve();
        });
      })
    : undefined;

/** Returns a function that filters an answer down to these stacks, services and hosts. */
async function chooser(context: Context, names: readonly string[]) {
  if (names.length === 0) return <T>(envelope: T): T => envelope;
  const { data: meant } = await context.call('GET /targets/:names', { params: { names: names.join() } });
  const hosts = meant.flatMap(({ kind, name }) => (kind === 'host' ? name.replace(/^host:/, '') : []));
  const services = meant.flatMap((one) => (one.kind === 'host' ? [] : one.services.map(({ name }) => name)));
  const { data: domains } = await context.call('GET /domains', {});
  const served = domains.flatMap(({ name, routes }) =>
    routes.some(({ service }) => services.includes(service)) ? name : [],
  );
  const isMeant = ({ service = '', host = '', domain = '' }): boolean =>
    services.includes(service) || hosts.includes(host) || served.includes(domain);
  return <T extends ApiEnvelope<UsageInfo | UsageHistoryInfo>>(envelope: T): T => {
    const lists = Object.entries(envelope.data).filter(([key]) =>
      ['hosts', 'tasks', 'services', 'domains'].includes(key),
    );
    const chosen = lists.map(([key, list]) => [key, list.filter(isMeant)]);
    return { ...envelope, data: { ...envelope.data, ...Object.fromEntries(chosen) } };
  };
}

const watch = async (context: Context, choose: Awaited<ReturnType<typeof chooser>>): Promise<void> => {
  const { stdin, stdout } = context.io;
  const leave = stdin?.isTTY ? enterRawMode(stdin) : () => {};
  const over = new AbortController();
  void keyPressed(context)?.then(() => over.abort());
  stdout.write(`${REDRAW}measuring ...\n`);
  try {
    while (!over.signal.aborted) {
      const envelope = choose(await context.call('GET /usage', { abandon: over.signal }));
      stdout.write(`${REDRAW}${screen(context, envelope)}\n`);
      await sleep(EVERY_MS, undefined, { signal: over.signal });
    }
  } catch (error) {
    if (!over.signal.aborted) throw error;
  } finally {
    leave();
    stdin?.pause();
  }
};

export const examples: CommandModule['examples'] = [
  ['shoal top', 'refresh every 2 seconds; q quits'],
  ['shoal top shop', 'show only the tasks and domains of a stack'],
  ['shoal top --once --json', 'print once as JSON for programs'],
  ['shoal top --since 1h', 'show the averages, peaks and restarts of the last hour'],
];

export const define: CommandModule['define'] = (command, act) => {
  command
    .argument('[names...]', NAMES_HELP)
    .addOption(new Option('--no-stream', sameAs('shoal top --once')).hideHelp())
    .option('--once', 'print once and exit (the default without a terminal)')
    .option(
      '--since <when>',
      'show the usage since this time, such as 1h or 2026-01-31; hosts keep 35 days',
      (text) => Math.round(parseMoment(text)),
    )
    .action(
      (names: string[], { once, since, stream }: { once?: boolean; since?: number; stream?: boolean }) =>
        act(async (context) => {
          const choose = await chooser(context, names);
          if (since !== undefined) {
            const past = await context.call('GET /history', { query: { sinceMs: since } });
            return show(context, choose(past), (data) => drawHistory(data, context.style));
          }
          if (context.io.stdout.isTTY && !once && stream !== false && !context.json)
            return watch(context, choose);
          show(context, choose(await context.call('GET /usage', {})), (data) => draw(data, context));
        }),
    );
};
