/** Decides whose last lines a failed wait shows. The command line, the console and the agent read them. */

import type { FailedOutput, FailedOutputQuery } from '../contract/streams.ts';
import type { ServiceProgress } from './standing.ts';

/** Lists the requests for the services that have made a wait fail. */
export const failedOutputRequests = (
  causes: readonly ServiceProgress[],
  waitedMs: number,
): { params: { service: string }; query: FailedOutputQuery }[] =>
  causes
    .filter(({ isReplaced }) => !isReplaced)
    .map(({ id, wentBack, update }) => ({
      params: { service: id },
      query: { ofUpdate: wentBack || update === 'paused', withinMs: Math.ceil(waitedMs) },
    }));

/** Services with one image often fail alike, so equal lines are shown once. */
export function distinctFailedOutputs(answers: readonly (FailedOutput | null | undefined)[]): FailedOutput[] {
  const outputs = answers.flatMap((one) => one ?? []);
  return [...Map.groupBy(outputs, ({ lines }) => lines.join('\n')).values()].map(([first]) => first!);
}

export const failedOutputTitle = ({ task, host }: FailedOutput): string =>
  `last lines of ${task} on ${host}:`;

export const failedOutputLines = (output: FailedOutput): string[] => [
  failedOutputTitle(output),
  ...output.lines.map((line) => `${output.task} | ${line}`),
];
