/** Finds the last line that a container or its health check wrote. That line often says why a task failed. */
import { stripVTControlCharacters } from 'node:util';
import { oneLine } from '../../base/system/error-text.ts';
import type { EngineLogLine } from './contract.ts';

/** Number of lines to look at, because the last lines may be blank. */
export const LAST_LINE_LOOKBACK = 10;

export async function lastLogLineOf(
  lines: AsyncIterable<EngineLogLine>,
  mask = (line: string) => line,
): Promise<string | undefined> {
  let last: string | undefined;
  for await (const { line } of lines) last = oneLine(mask(plainText(line))) || last;
  return last;
}

/** The line without colours, other control characters and changes of direction. Its indentation stays. */
export const plainText = (line: string): string =>
  stripVTControlCharacters(line)
    .replace(/(?:[^\P{Cc}\t]|[\u202a-\u202e\u2066-\u2069])+/gu, ' ')
    .trimEnd();

/** Output of a failed health check, or its exit code if there is no output. */
export const failedHealthcheckText = (output: string, exitCode: number): string =>
  oneLine(plainText(output)) || `exit code ${exitCode}`;
