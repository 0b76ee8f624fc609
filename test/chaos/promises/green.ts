// `shoal status` does not end with 0 while a domain fails, and a problem that stays tells how it ends.
import {
  clockOf,
  type History,
  type Lasting,
  type Look,
  mayHaveActed,
  type Order,
  type Span,
  STACKS,
} from '../history.ts';

const FAILING_MS = 60_000;
const STARTING_MS = 60_000;
const LATEST_ORDERS = 3;
const PROBLEMS_END_MS = 120_000;
/** The commands that only read. */
const READING =
  /`shoal (ps|why|logs|events|history|inspect|hosts|top|status|doctor|domains|\w+ (ls|inspect|logs))\b[^`]*`/g;
/** A command, a setting or a time. */
const ENDING = /`[a-z]+ [^`]+`|\braise `|\b(until|ends|clears) [^;]*\d:\d\d/;

/** Says whether the operator had the stack stopped at any time of the span. */
function wasStopped({ commands }: History, stack: string, span: Span): boolean {
  const switches = commands
    .filter(mayHaveActed)
    .filter(({ claims, at }) => `runs:${stack}` in claims && at < span.end);
  const started = switches.findLastIndex(
    ({ claims, code, end }) => claims[`runs:${stack}`] === 'yes' && code === 0 && end < span.at,
  );
  return switches.slice(started + 1).some(({ claims }) => claims[`runs:${stack}`] === 'no');
}

/**
 * True if a command that succeeded was updating the stack during the span. A failed update excuses nothing.
 */
const wasUpdating = ({ commands }: History, stack: string, span: Span): boolean =>
  commands.some(
    ({ claims, code, at, end }) =>
      `release:${stack}` in claims && code === 0 && at < span.end && end > span.at,
  );

const workedInMinuteBefore = (orders: Order[], moment: number): boolean =>
  orders.some(({ at, outcome }) => outcome === 'acknowledged' && at < moment && at > moment - FAILING_MS);

/**
 * True if the tasks of a release, which have no health check, may still be starting (rule E11). A release
 * excuses no domain that acknowledged no order in the minute before it.
 */
const mayBeStarting = ({ commands }: History, stack: string, earlier: Order[], now: number): boolean =>
  commands
    .filter(({ claims, code, end }) => `release:${stack}` in claims && code === 0 && end > now - STARTING_MS)
    .some(({ at }) => at < now && workedInMinuteBefore(earlier, at));

/**
 * Each third of the span counts by itself, so that a short failure with many orders is not taken for a long
 * one.
 */
const failedThroughout = (orders: Order[], { at }: Span): boolean =>
  [0, 1, 2].every((third) => {
    const sent = orders.filter((order) => Math.floor((3 * (order.at - at)) / FAILING_MS) === third);
    return 2 * sent.filter(({ outcome }) => outcome !== 'acknowledged').length > sent.length;
  });

/**
 * A domain that has just recovered has also failed for most of the last minute, so the latest orders and the
 * next one decide.
 */
function stillFails(orders: Order[], earlier: Order[], since: number): boolean {
  const next = orders.find(({ at }) => at >= since);
  if (!next) return false;
  return [...earlier.slice(-LATEST_ORDERS), next].every(({ outcome }) => outcome !== 'acknowledged');
}

export function trueGreen(history: History): string[] {
  const byDomain = history.orders.filter(({ way }) => way === 'domain').sort((a, b) => a.at - b.at);
  const ordersOf = Map.groupBy(byDomain, ({ client, stack }) => `${client} ${stack}`);
  const greens = history.verdicts.filter(({ code }) => code === 0);
  return STACKS.flatMap((stack) => {
    const wrong = greens.find(({ host, at, end }) => {
      const span = { at: at - FAILING_MS, end: at };
      const orders = ordersOf.get(`${host} ${stack}`) ?? [];
      const earlier = orders.filter((order) => order.end <= at);
      if (!failedThroughout(earlier, span) || !stillFails(orders, earlier, end)) return false;
      if (wasStopped(history, stack, span) || wasUpdating(history, stack, { at, end })) return false;
      return !mayBeStarting(history, stack, earlier, at);
    });
    return wrong
      ? [`status ended with 0 on ${wrong.host} at ${clockOf(wrong.at)}, after a minute without ${stack}.test`]
      : [];
  });
}

/** Lists the problems that have lasted for two minutes in which all works. */
export const lastingOf = ({ troubles, servesSince, at }: Look): Lasting[] =>
  troubles.filter(({ since }) => at - Math.max(since, servesSince ?? at) > PROBLEMS_END_MS);

export const problemsEnd = ({ look }: History): string[] =>
  (look ? lastingOf(look) : [])
    .filter(({ text }) => !ENDING.test(text.replace(READING, '')))
    .map(({ text }) => `all works, and this names neither a command that ends it nor a time: ${text}`);
