import type { ApiEnvelope, DeployResult } from '../../../protocol/base/contract/api.ts';
import type { DeployedService } from '../../../protocol/base/contract/results.ts';
import { EXIT } from '../../base/failure.ts';
import { type Context, show } from '../../connection/context.ts';
import { resultTable, tellResults } from '../results.ts';
import { type SettleOptions, settle } from './settle.ts';

/** Call this before the change, since a new version hides the problems of the present one. */
export async function withEarlierProblems(context: Context, options: SettleOptions): Promise<SettleOptions> {
  if (options.detach) return options;
  const { data: before } = await context.call('GET /services', { query: { outcome: true } });
  return { ...options, scope: { before } };
}

/** Prints the change, then waits until the tasks run. */
export const follow = async (
  context: Context,
  answer: Promise<ApiEnvelope<DeployResult>>,
  waitOptions: SettleOptions,
): Promise<number> => {
  const envelope = await answer;
  const result = envelope.data;
  if (!context.json) tellResults(context, [result]);
  if (!context.json || waitOptions.detach) show(context, envelope, () => resultTable(context, [result]));
  if (waitOptions.detach) return EXIT.done;
  const { data } = await context.call('GET /services/:service', { params: { service: result.id } });
  return settle(context, [{ result, spec: data.spec }], waitOptions, envelope);
};

/** Waits until all these services run as changed. */
export const settleAll = async (
  context: Context,
  results: readonly DeployResult[],
  waitOptions: SettleOptions,
  envelope: ApiEnvelope<unknown>,
): Promise<number> => {
  const wanted = results.map(async (result) => {
    const { data } = await context.call('GET /services/:service', { params: { service: result.id } });
    return { result, spec: data.spec };
  });
  return settle(context, await Promise.all(wanted), waitOptions, envelope);
};

/** Shows the results of a command that has changed several services, and waits for them. */
export async function followAll(
  context: Context,
  wanted: DeployedService[],
  options: SettleOptions,
  envelope: ApiEnvelope<unknown>,
): Promise<number> {
  const results = wanted.map(({ result }) => result);
  if (!context.json) tellResults(context, results);
  if (!context.json || options.detach) show(context, envelope, () => resultTable(context, results));
  return options.detach ? EXIT.done : settle(context, wanted, options, envelope);
}
