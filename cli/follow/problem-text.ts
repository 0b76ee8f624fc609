import type { Problem } from '../../protocol/base/contract/problems.ts';
import { oneLine, type Style, span } from '../base/output/output.ts';

export function describeProblem(
  { severity, text, cause, done, command, mutedUntil }: Problem,
  style: Style,
): string {
  const paint = severity === 'critical' ? style.bad : style.bold;
  const muted = mutedUntil && `for ${span(mutedUntil - Date.now())}`;
  const details = Object.entries({ cause, done, muted, see: command }).flatMap(([word, detail]) =>
    detail ? `  ${`${word}:`.padEnd(7)}${oneLine(detail)}` : [],
  );
  return [paint(`${severity}: ${oneLine(text)}`), ...details].join('\n');
}
