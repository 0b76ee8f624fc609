/** A session that one host serves to another. */
import { expect, it, onTestFinished, vi } from 'vitest';
import { serveExecSession } from '../../agent/between/calls/exec.ts';
import type { PeerCallContext } from '../../agent/between/calls/reach.ts';
import type { ExecSession } from '../../agent/drivers/engine/engine.ts';
import type { CallStream } from '../../agent/drivers/mesh/mesh.ts';
import { beginRemoteSession } from '../../agent/serve/api/session.ts';
import { createTable } from '../../protocol/rows/records/table.ts';

it('is closed if its caller has left while it began', async () => {
  const gone = new AbortController();
  const close = vi.fn();
  const stream = { closed: gone.signal, write: () => Promise.reject(new Error('reset')) };
  const begin = async (): Promise<ExecSession> => {
    gone.abort();
    return { close } as unknown as ExecSession;
  };
  await serveExecSession(begin, stream as unknown as CallStream);
  expect(close).toHaveBeenCalledOnce();
});

it.each([
  ['begins on a busy host that takes five seconds to answer', 'alive', 'begun'],
  [
    'does not wait so long for a failed host',
    'failed',
    'h2, where web.1 runs, cannot be reached: no answer within 2 s',
  ],
])('%s', async (_name, verdict, outcome) => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const state = { table: createTable(), membership: { peers: new Map([['h2', { state: verdict }]]) } };
  const member = {
    loop: { read: (query: (state: unknown) => unknown) => query(state) },
    mesh: { call: () => new Promise((opened) => setTimeout(opened, 5_000, {})) },
  } as unknown as PeerCallContext;
  const place = { hostId: 'h2', host: 'h2', subject: 'web.1', where: 'where web.1 runs' };
  const begun = beginRemoteSession(member, place, async () => 'begun').catch((error: Error) => error.message);
  await vi.runAllTimersAsync();
  expect(await begun).toBe(outcome);
});
