// Once the faults have ended and the commands that shoal names have run, each stack that is not stopped serves.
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
