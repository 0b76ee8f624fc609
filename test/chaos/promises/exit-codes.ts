// After 0, what a command claims holds until a later one. After another code nothing has changed, or it says so.
import { type Command, type History, mayHaveActed, orderText, toldSpans } from '../history.ts';

/** Returns the values that a fact may have; null: any. */
function allowedOf(fact: string, commands: Command[]): Set<string> | null {
  let allowed: Set<string> | null = null;
  for (const command of commands) {
    const value = command.claims[fact];
    if (value === null) allowed = null;
    else if (value !== undefined && command.code === 0) allowed = new Set([value]);
    else if (value !== undefined && mayHaveActed(command)) allowed?.add(value);
  }
  return allowed;
}

function wrongFacts(history: History): string[] {
  return Object.entries(history.look?.facts ?? {}).flatMap(([fact, value]) => {
    const [kind, stack = ''] = fact.split(':');
    const last = history.commands.findLast(({ claims }) => fact in claims);
    const allowed = allowedOf(fact, history.commands);
    if (!last || !allowed || allowed.has(value)) return [];
    if (kind === 'home' && toldSpans(history, stack).some(({ end }) => end > last.at)) return [];
    return [
      `${fact} is ${value}, not ${[...allowed].join(' or ')}; \`${last.line}\` ended with ${last.code}`,
    ];
  });
}

/** A restore to a time leaves no order that was sent after that time. */
function lateRestores({ commands, orders, look }: History): string[] {
  return commands.flatMap(({ restores, code, at, line }) => {
    if (!restores || code !== 0) return [];
    const items = new Set(look?.items[restores.stack]);
    const late = orders.find((order) => order.at > restores.kept && order.end < at && items.has(order.item));
    return late ? [`\`${line}\` ended with 0, and kept ${orderText(late)}`] : [];
  });
}

export const trueExitCodes = (history: History): string[] => [
  ...wrongFacts(history),
  ...lateRestores(history),
];
