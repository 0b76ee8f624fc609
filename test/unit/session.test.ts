/** A session that one host serves to another. */
import { expect, it, vi } from 'vitest';
import { serveSession } from '../../agent/calls/exec.ts';
import type { ExecSession } from '../../agent/engine/engine.ts';
import type { CallStream } from '../../agent/mesh/mesh.ts';

it('is closed if its caller has left while it began', async () => {
  const gone = new AbortController();
  const close = vi.fn();
  const stream = { closed: gone.signal, write: () => Promise.reject(new Error('reset')) };
  const begin = async (): Promise<ExecSession> => {
    gone.abort();
    return { close } as unknown as ExecSession;
  };
  await serveSession(begin, stream as unknown as CallStream);
  expect(close).toHaveBeenCalledOnce();
});
