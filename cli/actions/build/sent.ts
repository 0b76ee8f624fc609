/** Shows how much of an image has gone to the agent, and how fast. */

import { formatRate, formatBytes } from '../../../protocol/base/text/bytes.ts';
import { createProgress } from '../../base/output/progress.ts';
import type { Context } from '../../connection/context.ts';
import { createWaitDisplay } from '../../follow/wait/wait-display.ts';

const SHOW_MS = 250;

export async function* withUploadProgress(
  context: Context,
  name: string,
  archive: AsyncIterable<Uint8Array>,
): AsyncGenerator<Uint8Array> {
  const progress = createProgress(context.io);
  const display = createWaitDisplay(context, progress);
  let sent = 0;
  let firstAt: number | undefined;
  function show(): void {
    const ms = performance.now() - (firstAt ?? 0);
    const detail = sent === 0 ? 'waiting for docker save' : `${formatBytes(sent)}, ${formatRate(sent, ms)}`;
    display.show([{ name, host: null, state: 'sending', message: null, detail, kind: 'wait' }]);
  }
  // A timer also shows an upload that has stalled or not yet begun.
  const timer = setInterval(show, SHOW_MS).unref();
  try {
    for await (const piece of archive) {
      firstAt ??= performance.now();
      yield piece;
      sent += piece.length;
    }
  } finally {
    clearInterval(timer);
    progress.clear();
  }
}
