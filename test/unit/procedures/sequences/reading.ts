/**
 * Reads shoal's answers as a person does: for the losses that they announce, their promises and their
 * commands.
 */
import type { Order } from '../ask.ts';

export type Span = [from: number, to: number];

const TIME = String.raw`(\d{4}-\d\d-\d\d \d\d:\d\d:\d\d UTC)`;
const matches = (text: string, pattern: string) => [...text.matchAll(new RegExp(pattern, 'g'))];

/** `lastWrite`: the time of the last write before this text. `now` ends the spans that name no end. */
export const spansIn = (text: string, lastWrite: number, now: number): Span[] => [
  ...matches(text, `from ${TIME} to ${TIME}`).map(
    ([, from, to]): Span => [Date.parse(from!), Date.parse(to!)],
  ),
  ...matches(text, String.raw`(?:writes|written on \S+) since ${TIME}`).map(
    ([, from]): Span => [Date.parse(from!), now],
  ),
  ...matches(text, String.raw`the last (\d+) (s|min)`).map(
    ([, count, unit]): Span => [lastWrite - Number(count) * (unit === 's' ? 1_000 : 60_000), now],
  ),
];

export const promisesFailover = (text: string): boolean =>
  /will (take over|fail over to \S+) by itself/.test(text);

/** Finds the commands on data in a JSON text. A backup that the user may have made is no promise. */
export function adviceIn(text: string): string[] {
  const found = matches(
    text,
    '[`"]shoal ((?:failover|recover|restore|host rm|volume (?:restore|revert|use|move|rm)) [^`"]+)[`"](?!(?: |,"does":")restores a backup if)',
  );
  return [...new Set(found.map(([, line]) => line!))];
}

/** Returns the request of a command line, and one that only asks whether it would be accepted. */
export function ordersOf(line: string): { order: Order; trial?: Order } {
  const words = line.split(' ');
  const has = (flag: string): boolean => words.includes(`--${flag}`);
  const valueOfFlag = (flag: string) => (has(flag) ? words[words.indexOf(`--${flag}`) + 1] : undefined);
  const [first, second = '', third = '', fourth] = words;
  const choice = { overwrite: has('overwrite'), atMs: Date.parse(valueOfFlag('at') ?? '') || undefined };
  if (first === 'failover') {
    const action = ['keep', 'undo'].find(has) ?? 'start';
    const params = { stack: second };
    return {
      order: { route: 'POST /failovers/:stack', params, body: { action, force: has('force') } },
      trial: { route: 'GET /failovers/:stack/plan', params, query: { action } },
    };
  }
  if (first === 'recover') {
    const params = { stack: second };
    return {
      order: { route: 'POST /stacks/:stack/recover', params },
      trial: { route: 'GET /stacks/:stack/recover', params },
    };
  }
  if (first === 'restore') {
    const order: Order = { route: 'POST /stacks/:stack/restore', params: { stack: second }, body: choice };
    return { order, trial: { ...order, body: { ...choice, dryRun: true } } };
  }
  const params = { volume: third };
  const orders: Record<string, Order> = {
    'backups run': { route: 'POST /backups/:name/run', params: { name: third }, body: { init: true } },
    'host rm': {
      route: 'DELETE /hosts/:host',
      params: { host: third },
      query: { force: String(has('force')) },
    },
    'volume restore': {
      route: 'POST /volumes/:volume/restore',
      params,
      body: { ...choice, host: valueOfFlag('host') },
    },
    'volume revert': { route: 'POST /volumes/:volume/revert', params },
    'volume use': { route: 'POST /volumes/:volume/use', params, body: { host: fourth } },
    'volume move': { route: 'POST /volumes/:volume/move', params, body: { to: valueOfFlag('to') } },
    'volume rm': {
      route: 'DELETE /volumes/:volume',
      params,
      query: has('host') ? { host: valueOfFlag('host')! } : {},
    },
  };
  return { order: orders[`${first} ${second}`]! };
}
