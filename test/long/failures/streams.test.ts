// Streams between hosts: commands in tasks, followed logs, and the events of a day.
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import type { EventInfo, LogLine } from '../../../protocol/contract/api.ts';
import { type Bed, type Host, ok, until } from '../../hosts/bed.ts';
import { running } from '../../hosts/containers.ts';
import { restore } from '../../hosts/restore.ts';
import * as scene from '../../hosts/scenario.ts';
import { available } from '../../hosts/setup.ts';

const ready = available();

const COUNT = `
services:
  count:
    image: shoal/busybox:test
    command: [sh, -c, 'i=0; while :; do i=$$((i+1)); echo at $$i; sleep 0.2; done']
    stop_signal: SIGKILL
    deploy: { replicas: 3 }
`;

describe.skipIf(!ready.ok)('a mesh of three hosts', () => {
  let bed: Bed;
  const host = (index: number): Host => bed.host(index);
  /** Returns the present host of each task. */
  const places = async (): Promise<Map<string, number>> =>
    new Map((await running(bed, 'ops_count')).map((one) => [one.task, one.host]));

  beforeAll(async () => {
    bed = await scene.mesh('e2e-streams', 3);
  });

  beforeEach(() => restore(bed, { ops: COUNT }));

  afterAll(() => bed?.down());

  it('runs a command in any task from any host', async () => {
    const tasks = await places();
    expect(tasks.size).toBe(3);
    for (const each of bed.hosts()) {
      for (const [task, index] of tasks) {
        const script = 'hostname; echo but >&2; cat; exit 3';
        const argv = ['shoal', 'exec', '-i', '-e', 'A=1', task, 'sh', '-c', script];
        const ran = await bed.exec(each.index, argv, { input: `from ${each.name}\n` });
        expect(ran, `${each.name} -> ${task} on h${index}`).toMatchObject({ code: 3, stderr: 'but\n' });
        expect(ran.stdout).toMatch(new RegExp(`^[0-9a-f]{12}\nfrom ${each.name}\n$`));
      }
    }
  });

  it('gives a command a terminal across hosts with the right size, and restores ours afterwards', async () => {
    const [task = '', index = 0] = [...(await places())][0] ?? [];
    const elsewhere = bed.hosts().find((each) => each.index !== index) ?? host(1);
    const shell = [
      'stty cols 97 rows 29',
      'stty -g',
      // An older engine sets the size a moment after the command has begun.
      `shoal exec -it ${task} sh -c 'test -t 0 && until stty size | grep -q [1-9]; do sleep 0.1; done; stty size; exit 6'`,
      'echo code $?',
      'stty -g',
    ].join('; ');
    const ran = await bed.exec(elsewhere.index, ['script', '-qec', shell, '/dev/null']);
    expect(ran.stdout).toMatch(/29 97\r*\n/);
    expect(ran.stdout).toMatch(/code 6\r*\n/);
    const settings = ran.stdout.match(/^[0-9a-f]+(:[0-9a-f]+)+/gm) ?? [];
    expect(settings).toHaveLength(2);
    expect(settings[1]).toBe(settings[0]);
  });

  it("follows a log through a loss of power to the tasks' new hosts, without repeated lines", async () => {
    const lost = [...(await places()).values()].find((index) => index !== 1) ?? 2;
    const [task = ''] = [...(await places())].find(([, index]) => index === lost) ?? [];
    const lines: LogLine[] = [];
    let over = false;
    const following = (async () => {
      const query = { follow: true, tail: 1 };
      for await (const line of scene.api(host(1)).logs({ params: { service: 'ops_count' }, query })) {
        lines.push(line);
        if (over) return;
      }
    })();
    const numbersOf = (from: string, on: string): number[] =>
      lines
        .filter((line) => line.task === from && line.host === on && line.stream === 'stdout')
        .map(({ line }) => Number(line.match(/^at (\d+)$/)?.[1]));
    await until('all tasks speak', scene.HEAL_MS, async () =>
      [...(await places())].every(([name, index]) => numbersOf(name, `h${index}`).length > 2),
    );

    await bed.kill(lost);
    const refused = await scene.cli(host(1), 'exec', task, 'true');
    expect(refused.err).toMatch(new RegExp(`^shoal: h${lost}, where ${task} runs, .*\n$`));
    expect(refused.code).toBe(1);
    await until(`${task} speaks elsewhere`, scene.HEAL_MS, async () =>
      bed.hosts().some(({ name, index }) => index !== lost && numbersOf(task, name).length > 3),
    );
    over = true;
    await following;

    const said = lines.filter(({ stream }) => stream === 'shoal').map(({ line }) => line);
    expect(said).toEqual([expect.stringMatching(new RegExp(`^h${lost} cannot be read `))]);
    const names = bed.hosts().map(({ name }) => name);
    for (const name of new Set(lines.map((line) => line.task)))
      for (const on of names) {
        const numbers = numbersOf(name, on);
        const [first = 0] = numbers;
        expect(numbers, `${name} on ${on}`).toEqual(numbers.map((_, at) => first + at));
      }
  });

  it('reports what happened and why, the same on every host, also after the agents restarted', async () => {
    const storyAt = async (each: Host): Promise<EventInfo[]> => {
      const { out, err } = await scene.cli(each, 'events', '--json');
      expect(err).toBe('');
      return out
        .split('\n')
        .filter((line) => line !== '')
        .map((line) => JSON.parse(line));
    };
    const since = new Date().toISOString();
    const lost = [...(await places()).values()].find((index) => index !== 1) ?? 2;
    await bed.kill(lost);
    await until('its task runs elsewhere', scene.HEAL_MS, async () => (await places()).size === 3);
    await bed.raise(lost);
    await scene.untilAllAlive(bed);

    const story = await storyAt(host(1));
    const told = (kind: string): EventInfo[] =>
      story.filter((event) => event.kind === kind && event.at >= since);
    const [failed] = told('host.failed');
    expect(told('host.failed')).toHaveLength(1);
    expect(failed?.cause).toMatch(/^unreachable, as reported by h\d/);
    const moved = told('task.moved').filter(({ from }) => from === failed?.host);
    expect(moved.length).toBeGreaterThan(0);
    for (const { cause, at } of moved) {
      expect(cause).toBe(`${failed?.host} failed`);
      expect(at >= (failed?.at ?? '')).toBe(true);
    }
    expect(told('host.back').map((event) => event.host)).toContain(failed?.host);
    expect(story.filter(({ kind }) => kind === 'service.deployed')).toMatchObject([
      { service: 'ops_count', by: 'h1', seenBy: ['h1', 'h2', 'h3'] },
    ]);

    const ids = story.map(({ id }) => id);
    await Promise.all(bed.hosts().map(({ index }) => bed.stopAgent(index, 'SIGKILL')));
    await Promise.all(bed.hosts().map(({ index }) => bed.startAgent(index)));
    await scene.untilAllAlive(bed);
    for (const each of bed.hosts()) {
      const later = (await storyAt(each)).map(({ id }) => id);
      expect(ids.filter((id) => !later.includes(id))).toEqual([]);
    }
    expect(ok(await bed.shoal(2, 'events', '--service', 'ops_count'))).toContain('task.moved');
  });
});
