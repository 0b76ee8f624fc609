/** Waits for the first step of an operation whose outcome a table shows. */
import type { OperationLine } from '../../../../../protocol/base/contract/operations.ts';

interface Listener {
  line(line: OperationLine<unknown>): void;
  end(error?: Error): void;
}

/** Rejects if the operation is refused or ends without a step. `onEnd` is called when its stream ends. */
export const untilFirstStep = (open: (listener: Listener) => void, onEnd?: () => void): Promise<void> =>
  new Promise((begun, refused) => {
    open({
      line(line) {
        if ('step' in line) begun();
        else if ('error' in line) refused(new Error(line.error.message));
      },
      end(error = new Error('the host did not respond')) {
        onEnd?.();
        refused(error);
      },
    });
  });
