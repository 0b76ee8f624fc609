/** Runs an operation of the agent for a dialog that shows only its end. */
import type { OperationLine } from '../../../../protocol/base/contract/operations.ts';
import { stream } from './index.ts';

/** Resolves with the data of the result. */
export const runOperation = <T>(route: Parameters<typeof stream>[0], input: object): Promise<T> =>
  new Promise((resolve, reject) => {
    stream(route, input as never, {
      line(each: object) {
        const line = each as OperationLine<T>;
        if ('error' in line) reject(new Error(line.error.message));
        if ('result' in line) resolve(line.result.data);
      },
      end: (error) => reject(error ?? new Error('the host did not report a result')),
    });
  });
