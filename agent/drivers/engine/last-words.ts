/** Finds the last line that a container or its health check wrote. That line often says why a task failed. */
import { stripVTControlCharacters } from 'node:util';
import type { EngineLogLine } from './contract.ts';

/** Number of lines to look at, because the last lines may be blank. */
export const LAST_LINE_LOOKBACK = 10;

/** The line is not shortened, since the values in it must be masked first (rule C95). */
export async function lastLogLineOf(lines: AsyncIterable<EngineLogLine>): Promise<string | undefined> {
  let last: string | undefined;
  for await (const { line } of lines) last = plainText(line).trim() || last;
  return last;
}

/** Far more than anybody shows, so that no value is cut before it is masked. */
const TAIL_CHARACTERS = 64_000;

/** Waits for the end of a command's output, and returns its last part. */
export async function outputTail({
  output,
}: {
  output: AsyncIterable<{ bytes: Uint8Array }>;
}): Promise<string> {
  let said = '';
  for await (const { bytes } of output) said = (said + Buffer.from(bytes).toString()).slice(-TAIL_CHARACTERS);
  return said;
}

/** The line without colours, other control characters and changes of direction. Its indentation stays. */
export const plainText = (line: string): string =>
  stripVTControlCharacters(line)
    .replace(/(?:[^\P{Cc}\t]|[\u202a-\u202e\u2066-\u2069])+/gu, ' ')
    .trimEnd();

/** Output of a failed health check, or its exit code if there is no output. */
export const failedHealthcheckText = (output: string, exitCode: number): string =>
  plainText(output).trim() || `exit code ${exitCode}`;
