/** An operation outlives its clients, and ends early only when one cancels it. */
import { once } from 'node:events';
import { setImmediate as turn } from 'node:timers/promises';
import { expect, it } from 'vitest';
import type { OnProgress } from '../../agent/between/operations/operation.ts';
import { openOperationRegistry } from '../../agent/between/operations/registry.ts';

function begun(isCancellable = true) {
  const operations = openOperationRegistry(() => undefined);
  const end = Promise.withResolvers<object>();
  let report: OnProgress = () => undefined;
  const id = operations.begin(
    {
      title: 'move data',
      isCancellable,
      run(given, cancelled) {
        report = given;
        void once(cancelled, 'abort').then(() => end.reject(cancelled.reason));
        return end.promise;
      },
    },
    null,
  );
  function follow(write = async (): Promise<void> => undefined) {
    const [lines, gone] = [[] as object[], new AbortController()];
    const take = (line: object): Promise<void> => {
      lines.push(line);
      return write();
    };
    return { lines, gone, ended: operations.follow(id)(take, gone.signal) };
  }
  return { operations, id, report, end, follow };
}

it('goes on without its client, and a later client gets the lines so far with the last progress', async () => {
  const { operations, id, report, end, follow } = begun();
  const first = follow();
  first.gone.abort();
  await first.ended;
  follow(() => new Promise(() => {}));
  for (const news of [{ step: 'copying' }, { progress: ['1'] }, { progress: ['2'] }]) report(news);
  await turn();
  const second = follow();
  end.resolve({ data: 7 });
  await second.ended;
  const head = [{ operation: expect.objectContaining({ id }) }, { step: 'copying' }];
  expect(second.lines).toEqual([...head, { progress: ['2'] }, { result: { data: 7 } }]);
  const late = follow();
  await late.ended;
  expect(late.lines).toEqual([...head, { result: { data: 7 } }]);
  expect(operations.cancel(id)).toMatchObject({ state: 'done', error: null });
});

it('ends with CANCELLED at the request of a client', async () => {
  const { operations, id, follow } = begun();
  const { lines, ended } = follow();
  operations.cancel(id);
  await ended;
  expect(lines.at(-1)).toMatchObject({ error: { code: 'CANCELLED' } });
  expect(operations.list()).toMatchObject([{ id, title: 'move data', state: 'cancelled' }]);
});

it('refuses to cancel an operation that cannot stop, or an unknown one', () => {
  const { operations, id } = begun(false);
  expect(() => operations.cancel(id)).toThrow("'move data' cannot be cancelled");
  expect(() => operations.cancel('other')).toThrow('no such operation: other');
});

it('forgets old operations that have ended, but none that runs', async () => {
  const { operations, id } = begun();
  for (let count = 0; count < 60; count += 1) {
    operations.begin({ title: 'short', isCancellable: false, run: async () => ({}) }, null);
    await turn();
  }
  expect(operations.list()).toHaveLength(52);
  expect(operations.list()[0]).toMatchObject({ id, state: 'running' });
});
