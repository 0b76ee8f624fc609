/** Finds the last line that a container or its health check wrote. That line often says why a task failed. */
import { stripVTControlCharacters } from 'node:util';
import { oneLine } from '../../base/system/error-text.ts';
import type { EngineLogLine } from './contract.ts';

/** Number of lines to look at, because the last lines may be blank. */
export const LAST_LINE_LOOKBACK = 10;

export async function lastLogLineOf(lines: AsyncIterable<EngineLogLine>): Promise<string | undefined> {
  let last: string | undefined;
  for await (const { line } of lines) last = plainLine(line) || last;
  return last;
}

/** The line without colours and other control characters. */
const plainLine = (text: string): string =>
  // biome-ignore lint/suspicious/noControlCharactersInRegex: these characters are removed
  oneLine(stripVTControlCharacters(text).replace(/[\x00-\x1f\x7f-\x9f]+/g, ' '));

/** Output of a failed health check, or its exit code if there is no output. */
export const failedHealthcheckText = (output: string, exitCode: number): string =>
  plainLine(output) || `exit code ${exitCode}`;
