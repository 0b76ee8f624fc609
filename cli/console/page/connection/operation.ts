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

/**
 * Resolves at the first line after the operation's checks, and rejects with their refusal. The agent carries
 * the operation on, and `GET /operations` lists it. `awaitsStep`: its checks report progress too.
 */
export const beginOperation = (
  route: Parameters<typeof stream>[0],
  input: object,
  awaitsStep = false,
): Promise<void> =>
  new Promise((begun, refused) => {
    const close = stream(route, input as never, {
      line(each: object) {
        const line = each as OperationLine<unknown>;
        if ('operation' in line || ('progress' in line && line.progress.length === 0)) return;
        if (awaitsStep && ('progress' in line || 'note' in line)) return;
        if ('error' in line) refused(Object.assign(new Error(line.error.message), line.error));
        else begun();
        close();
      },
      end: (error) => refused(error ?? new Error('the host did not respond')),
    });
  });
