/** Prints the results of commands that change services, and the agent's notes on them. */
import type { DeployResult } from '../../protocol/base/contract/api.ts';
import { table } from '../base/output/table.ts';
import type { Context } from '../connection/context.ts';
import { findingsOf, tellFindings, type WithFindings } from './findings.ts';

/** Prints all of the agent's notes on its results. With `--json` they are in the document. */
export const tellResults = (context: Context, results: readonly WithFindings[]): void =>
  tellFindings(context, findingsOf(results), true);

export const resultTable = (context: Context, results: readonly DeployResult[]): string => {
  const hasEffects = results.some(({ effect }) => effect);
  const rows = results.map(({ service, result, changed, changes, effect }) => [
    service,
    result,
    changes?.join('; ') ?? changed.join(', '),
    ...(hasEffects ? [effect?.text ?? ''] : []),
  ]);
  return table(['service', 'result', 'changed', ...(hasEffects ? ['effect'] : [])], rows, context.style);
};
