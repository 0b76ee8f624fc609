// Every host can read the output of ended tasks: after crashes, of short jobs, and of failing health checks.
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import type { LogLine } from '../../../protocol/contract/api.ts';
import { type Bed, ok, until } from '../../hosts/bed.ts';
import { containersOf, running } from '../../hosts/containers.ts';
import { restore } from '../../hosts/restore.ts';
import * as scene from '../../hosts/scenario.ts';
import { available } from '../../hosts/setup.ts';

const ready = available();

const service = (name: string, rest: string): string =>
  `services:\n  ${name}: { image: shoal/busybox:test, ${rest} }\n`;

describe.skipIf(!ready.ok)('the output of ended tasks', () => {
  let bed: Bed;

  beforeAll(async () => {
    bed = await scene.mesh('e2e-ended', 2);
  });

  beforeEach(() => restore(bed));

  afterAll(() => bed?.down());

  const logs = async (index: number, ...args: string[]): Promise<LogLine[]> => {
    const { code, out, err } = await scene.cli(bed.host(index), 'logs', '--json', ...args);
    expect({ code, err }).toEqual({ code: 0, err: '' });
    return out
      .split('\n')
      .filter(Boolean)
      .map((line) => JSON.parse(line));
  };

  it('is there for each of twelve jobs that end at once, in order of time', async () => {
    await scene.deploy(
      bed,
      1,
      'f',
      service('migrate', 'command: echo migrated, restart: "no", deploy: { replicas: 12 }'),
    );
    for (const { index } of bed.hosts()) {
      const lines = await logs(index, 'f_migrate');
      expect(new Set(lines.map(({ task }) => task)).size).toBe(12);
      expect(lines.map(({ line }) => line)).toEqual(Array(12).fill('migrated'));
      const times = lines.map(({ at }) => at ?? '');
      expect(times).toEqual(times.toSorted());
    }
    expect((await scene.tasksAt(bed.host(2))).filter(({ containerId }) => containerId === null)).toEqual([]);
  });

  it('is there after a crash until the service is removed, even if tasks and agents restart', async () => {
    const crash = service(
      'app',
      'command: sh -c "echo starting; sleep 1; echo FATAL no key >&2; exit 1", deploy: { restart_policy: { delay: 600s } }',
    );
    await scene.deploy(bed, 1, 'c', crash, '-d');
    const message = 'exited with code 1: FATAL no key';
    await scene.untilSame(
      'every host tells the last line',
      bed,
      scene.HEAL_MS,
      async (host) => {
        const tasks = await scene.tasksAt(host);
        return tasks.map((task) => (task.message?.includes(message) ? message : String(task.message)));
      },
      [message],
    );
    const said = ['starting', 'FATAL no key'];
    const linesAt = async (index: number, ...args: string[]): Promise<string[]> =>
      (await logs(index, ...args, 'c_app')).map(({ line }) => line);
    for (const { index } of bed.hosts()) {
      expect(await linesAt(index)).toEqual(said);
      expect(await linesAt(index, '--previous')).toEqual(said);
      expect(await linesAt(index, '--tail', '1')).toEqual(said.slice(1));
    }
    const [ended] = await containersOf(bed);
    const home = ended?.host ?? 1;
    await bed.stopAgent(home);
    await bed.startAgent(home);
    await scene.untilAllAlive(bed);
    // The other host may have tried the task too by now.
    expect((await linesAt(home, '--previous')).slice(0, 2)).toEqual(said);
    expect((await containersOf(bed)).map(({ id }) => id)).toContain(ended?.id);
    ok(await bed.shoal(1, 'rm', 'c_app'));
    await until(
      'its container is removed',
      scene.HEAL_MS,
      async () => (await containersOf(bed)).length === 0,
    );
  });

  it('is followed from one run to the next, without repeated lines', async () => {
    const loop = service('beat', 'command: sh -c "date +%s%N", deploy: { restart_policy: { delay: 2s } }');
    await scene.deploy(bed, 1, 'b', loop, '-d');
    const seen: string[] = [];
    const ending = new AbortController();
    const following = (async () => {
      const query = { follow: true };
      for await (const { line } of scene.api(bed.host(2)).logs({ params: { service: 'b_beat' }, query })) {
        seen.push(line);
        if (ending.signal.aborted || seen.length === 4) return;
      }
    })();
    await until('four runs are seen', scene.HEAL_MS, async () => seen.length === 4);
    await following;
    expect(new Set(seen).size).toBe(4);
  });

  it('includes the output of a failing health check', async () => {
    const check = 'test: "echo no route to db; exit 1", interval: 500ms, retries: 1';
    await scene.deploy(bed, 1, 's', service('sick', `healthcheck: { ${check} }`), '-d');
    await until('why says it', scene.HEAL_MS, async () =>
      (await scene.cli(bed.host(2), 'why', 's_sick')).out.includes('became unhealthy: no route to db'),
    );
  });

  it("stays after an update, and the old version's ports are free", async () => {
    const version = (text: string): string =>
      service(
        'web',
        `command: sh -c "echo ${text}; exec sleep 1000", stop_signal: SIGKILL, ports: [{ target: 80, published: 80, mode: host }]`,
      );
    await scene.deploy(bed, 1, 'u', version('one'));
    await scene.deploy(bed, 1, 'u', version('two'));
    await until(
      'the old one has ended',
      scene.HEAL_MS,
      async () => (await running(bed, 'u_web')).length === 1,
    );
    const lines = await until('its line is there', scene.HEAL_MS, async () => {
      const previous = await logs(2, '--previous', 'u_web');
      return previous.length > 0 && previous.map(({ line }) => line);
    });
    expect(lines).toEqual(['one']);
  });
});
