/** Lets the user leave a wait with Ctrl-C. The change itself goes on. */

import { createProgress, type Progress } from '../../base/output/progress.ts';
import { endOnInterrupt } from '../../base/process/interrupt.ts';
import type { Context } from '../../connection/context.ts';

/** `viewer`: the command that shows the progress afterwards. */
export const tellDetached = (context: Context, viewer = 'shoal ps'): void =>
  context.tell(`stopped waiting; the change continues: \`${viewer}\` shows its progress`);

export const detachable = async <T>(
  context: Context,
  wait: (progress: Progress) => Promise<T>,
  viewer?: string,
): Promise<T> => {
  const progress = createProgress(context.io);
  const stopListening = endOnInterrupt(() => {
    progress.clear();
    tellDetached(context, viewer);
  });
  try {
    return await wait(progress);
  } finally {
    progress.clear();
    stopListening();
  }
};
