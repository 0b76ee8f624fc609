/** Prints the results of commands that change services, and the agent's notes on them. */
import type { DeployResult } from '../../protocol/base/contract/api.ts';
import { oneLine } from '../base/output/output.ts';
import { table } from '../base/output/table.ts';
import type { Context } from '../connection/context.ts';
import type { Details } from '../connection/details.ts';
import { foldNotes } from './fold-notes.ts';

/** Prints the agent's notes on its results. With `--json` they are in the document. */
export const tellResults = (context: Context, results: readonly Pick<DeployResult, 'notes'>[]): void => {
  for (const note of foldNotes(results.flatMap(({ notes = [] }) => notes)))
    context.tell(`note: ${oneLine(note)}`);
};

/** Holds back only the notes that the agent has marked as information. */
export const tellDeployed = (context: Context, details: Details, results: readonly DeployResult[]): void => {
  const info = results.flatMap(({ infoNotes = [] }) => infoNotes);
  const all = results.flatMap(({ notes = [] }) => notes);
  tellResults(context, [{ notes: all.filter((note) => !info.includes(note)) }]);
  for (const note of foldNotes(info)) details.tell(`note: ${oneLine(note)}`);
};

export const resultTable = (context: Context, results: readonly DeployResult[]): string => {
  const rows = results.map(({ service, result, changed, changes }) => [
    service,
    result,
    changes?.join('; ') ?? changed.join(', '),
  ]);
  return table(['service', 'result', 'changed'], rows, context.style);
};
