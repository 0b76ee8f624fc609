/** A followed log begins with the last lines of each task, whichever of its containers has written them. */
import * as fc from 'fast-check';
import { expect, it, vi } from 'vitest';
import { followServiceLog } from '../../agent/features/gather/follow-logs.ts';

const containers = ['running', 'finished'].map((state) => ({
  task: 'web.1',
  hostId: 'h1',
  state,
  container: state,
  containerId: state,
}));
vi.mock('../../agent/features/gather/containers.ts', () => ({ serviceContainers: () => containers }));
vi.mock('../../agent/features/gather/ended.ts', () => ({
  searchEndedTasks: () => ({ look: async () => {}, found: () => [], silent: () => [] }),
}));

/** `writers` names the container of each line, in order of time. Returns the numbers of the shown lines. */
async function follow(writers: string[], tail: number): Promise<number[]> {
  const over = new AbortController();
  async function* logs(container: string, options: { tail: number; follow: boolean }) {
    const own = writers.flatMap((writer, at) => (writer === container ? at : []));
    for (const at of own.slice(Math.max(0, own.length - options.tail)))
      yield { stream: 'stdout', line: String(at), at: new Date(at).toISOString() };
    if (options.follow) over.abort();
  }
  const state = { services: new Map([['web', { name: 'web' }]]) };
  const loop = { read: (query: (given: object) => unknown) => query(state) };
  const member = { identity: { host: 'h1' }, engine: { logs }, loop };
  const query = { slot: null, hostId: null, follow: true, tail, silent: new Set() };
  const shown: number[] = [];
  await followServiceLog(member as never, 'web', query as never, over.signal, async ({ line }) => {
    shown.push(Number(line));
  });
  return shown;
}

it('shows the lines of an ended container just if they are among the last ones', async () => {
  const lines = fc.array(fc.constantFrom('running', 'finished'), { maxLength: 20 });
  const law = fc.asyncProperty(lines, fc.nat(6), async (writers, tail) => {
    const last = [...writers.keys()].slice(Math.max(0, writers.length - tail));
    const hasEnded = (at: number) => writers[at] === 'finished';
    const shown = await follow(writers, tail);
    expect(shown).toEqual(expect.arrayContaining(last));
    expect(shown.filter(hasEnded)).toEqual(last.filter(hasEnded));
  });
  await fc.assert(law, { seed: 1, numRuns: 100 });
});
