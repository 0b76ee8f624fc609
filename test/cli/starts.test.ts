/** Each start of a real agent leaves an event with its cause. */
import { readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { createHost, deploy, endAgent, endAll, on, startAgent } from './hosts.ts';

afterAll(endAll);

it('tells a restart, a kill, a reboot and a power cut apart', { timeout: 300_000 }, async () => {
  const host = await createHost('h1');
  let agent = await startAgent(host);
  await on(host, 'init');
  expect(readFileSync(`/proc/${agent.pid}/comm`, 'utf8')).toBe('shoal\n');
  const events = async (): Promise<string> => (await on(host, 'events')).out;
  const causes = async () =>
    [...(await events()).matchAll(/h1 has started: (.*?);/g)].map(([, cause]) => cause);
  const starts = [
    ['SIGTERM', false, 'the previous agent was stopped'],
    ['SIGKILL', false, 'the previous agent was killed or crashed, for example because memory ran out'],
    ['SIGTERM', true, 'the host has booted after an orderly shutdown'],
    ['SIGKILL', true, 'the host has booted after a power cut or a crash'],
  ] as const;
  for (const [at, [signal, isBoot, cause]] of starts.entries()) {
    await endAgent(agent, signal);
    if (isBoot) rmSync(join(host.dir, 'run'), { recursive: true });
    agent = await startAgent(host);
    await expect.poll(causes, { timeout: 60_000 }).toEqual(starts.slice(0, at + 1).map((start) => start[2]));
    // Events are written in the background, so the next kill could lose this one.
    await expect
      .poll(() => readFileSync(join(host.dir, 'data/events/events.jsonl'), 'utf8'))
      .toContain(cause);
  }
  expect((await deploy(host, 'score', 'global', 'cat /proc/self/oom_score_adj; sleep 99')).code).toBe(0);
  await expect
    .poll(async () => (await on(host, 'logs', 'test_score')).out, { timeout: 60_000 })
    .toMatch(/ \d+\n$/);
});
