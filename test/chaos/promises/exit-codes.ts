// After 0, what a command claims holds until a later one. After another code nothing has changed, or it says
// so.
import { type History, mayHaveActed, orderText, toldSpans } from '../history.ts';

/** Returns the values that a fact may have; null: any. */
function allowedOf(fact: string, { first, commands }: History): Set<string> | null {
  let allowed = fact in first ? new Set([first[fact]!]) : null;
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
    const [kind, stack] = fact.split(':');
    const last = history.commands.findLast(({ claims }) => fact in claims);
    const allowed = allowedOf(fact, history);
    if (!last || !allowed || allowed.has(value)) return [];
    const setAt = history.commands.findLast(({ claims, code }) => fact in claims && code === 0)?.at ?? 0;
    // A failover after an orderly shutdown loses nothing, so no alert tells of it.
    const rebooted = history.steps.filter(({ name, end }) => name.startsWith('reboot') && end > setAt);
    if (kind === 'home' && rebooted.some(({ target }) => allowed.has(target))) return [];
    if (kind === 'home' && toldSpans(history, `${stack}_db`).some(({ end }) => end > setAt)) return [];
    return [
      `${fact} is ${value}, not ${[...allowed].join(' or ')}; \`${last.line}\` ended with ${last.code}`,
    ];
  });
}

/** A restore to a time leaves no order that was sent after that time. A later restore may bring it back. */
function lateRestores({ commands, orders, look }: History): string[] {
  const lastOfEach = new Map(
    commands.flatMap((command) =>
      (command.restores?.volumes ?? []).map((volume) => [volume, command] as const),
    ),
  );
  return [...lastOfEach].flatMap(([volume, { restores, code, at, line }]) => {
    if (!restores || code !== 0) return [];
    const items = new Set(look?.items[volume]);
    const late = orders.find((order) => order.at > restores.kept && order.end < at && items.has(order.item));
    return late ? [`\`${line}\` ended with 0, and kept ${orderText(late)}`] : [];
  });
}

export const trueExitCodes = (history: History): string[] => [
  ...wrongFacts(history),
  ...lateRestores(history),
];

/** `timeout` ends a command that hangs with 124. 2 is for wrong usage, which no step has. */
export const commandsEnd = ({ commands }: History): string[] =>
  commands
    .filter(({ code }) => code === 124 || code === 2)
    .map(({ line, code, output }) => `\`${line}\` ${code === 2 ? 'is wrong usage' : 'hangs'}: ${output}`);
