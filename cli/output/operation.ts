/** Shows an operation of the agent: its steps and notes on standard error, with its progress and the output of its jobs. */

import type { Envelope } from '../../protocol/contract/api.ts';
import type { OperationLine } from '../../protocol/contract/operations.ts';
import type { Context } from '../context.ts';
import { CommandError } from '../failure.ts';
import { detachable } from '../wait/detachable.ts';
import { createWaitDisplay } from '../wait/wait-display.ts';
import { harmless } from './harmless.ts';
import { oneLine } from './output.ts';

const GOES_ON = 'the agent carries the change to its end by itself, and its log tells the result';

/** Returns the result, or throws the agent's error. With `isDetached` it returns null once the first step has begun. */
export const showOperation = <T>(
  context: Context,
  lines: AsyncIterable<OperationLine<T>>,
  isDetached: boolean,
): Promise<Envelope<T> | null> =>
  detachable(context, async (progress) => {
    const display = createWaitDisplay(context, progress);
    let hasBegun = false;
    try {
      for await (const line of lines) {
        if ('result' in line) return line.result;
        if ('progress' in line) display.show(line.rows ?? []);
        if ('output' in line) display.print(harmless(line.output));
        if ('note' in line) display.print(`note: ${oneLine(line.note)}`);
        if (!('step' in line)) continue;
        display.print(oneLine(line.step));
        hasBegun = true;
        if (isDetached) return null;
      }
    } catch (error) {
      const isLost = error instanceof CommandError && ['UNREACHABLE', 'TIMED_OUT'].includes(error.code);
      if (!hasBegun || !isLost) throw error;
    }
    throw new CommandError({ code: 'UNREACHABLE', message: `the connection broke: ${GOES_ON}` });
  });
