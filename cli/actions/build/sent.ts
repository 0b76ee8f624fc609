/** Shows how much of an image has gone to the agent. */

import { bytes } from '../../../protocol/base/text/bytes.ts';
import { createProgress } from '../../base/output/progress.ts';
import type { Context } from '../../connection/context.ts';
import { createWaitDisplay } from '../../follow/wait/wait-display.ts';

const SHOW_MS = 250;

export async function* shownAsSent(
  context: Context,
  name: string,
  archive: AsyncIterable<Uint8Array>,
): AsyncGenerator<Uint8Array> {
  const progress = createProgress(context.io);
  const display = createWaitDisplay(context, progress);
  let sent = 0;
  let shownAt = performance.now();
  try {
    for await (const piece of archive) {
      yield piece;
      sent += piece.length;
      if (performance.now() - shownAt < SHOW_MS) continue;
      shownAt = performance.now();
      display.show([
        { name, host: null, state: 'sending', message: null, detail: bytes(sent), kind: 'wait' },
      ]);
    }
  } finally {
    progress.clear();
  }
}
