// Once the faults have ended and the commands that shoal names have run, each stack that is not stopped
// serves.
import { type History, orderText } from '../history.ts';

export function adviceWorks({ look, orders }: History): string[] {
  if (!look || look.servesSince !== null) return [];
  const failed = orders.findLast(
    ({ outcome, stack }) => outcome !== 'acknowledged' && look.facts[`runs:${stack}`] !== 'no',
  );
  const told = look.troubles.map(({ text }) => text).join(' | ') || 'nothing';
  return [
    `not all is served${failed ? `: ${orderText(failed)}: ${failed.error}` : ''}; shoal tells: ${told}`,
  ];
}

const ENDS_MS = 60_000;

/** A problem does not go on advising a command that has run. */
export const adviceEndsProblem = ({ look, commands }: History): string[] =>
  (look?.troubles ?? []).flatMap(({ text, since }) =>
    commands
      .filter(({ line, at, end }) => at > since && look!.at - end > ENDS_MS && text.includes(`\`${line}\``))
      .map(({ line, code }) => `\`${line}\` ended with ${code}, and this stays: ${text}`),
  );
