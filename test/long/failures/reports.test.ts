// What each host tells of the other: the output of running and ended tasks, commands in tasks, events, and
// the errors of images and engines.

import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import type { EventInfo, LogLine } from '../../../protocol/base/contract/api.ts';
import { type Bed, ok, until } from '../../hosts/bed.ts';
import { containersOf, running } from '../../hosts/containers.ts';
import { eventsAt, problemsAt, warningsAt } from '../../hosts/findings.ts';
import { tell } from '../../hosts/mesh.ts';
import { restore } from '../../hosts/restore.ts';
import * as scene from '../../hosts/scenario.ts';
import { available } from '../../hosts/setup.ts';

const ready = available();

const service = (name: string, rest: string): string =>
  `services:\n  ${name}: { image: shoal/busybox:test, ${rest} }\n`;

const COUNT = `
services:
  count:
    image: shoal/busybox:test
    command: [sh, -c, 'i=0; while :; do i=$$((i+1)); echo at $$i; sleep 0.2; done']
    stop_signal: SIGKILL
    deploy: { replicas: 2 }
`;

/** A registry that answers requests for manifests, and has none. */
const EMPTY_REGISTRY = `
const unknown = '{"errors":[{"code":"MANIFEST_UNKNOWN","message":"manifest unknown"}]}';
const json = { 'Content-Type': 'application/json' };
const answer = ({ url }, to) => url === '/v2/' ? to.end('{}') : to.writeHead(404, json).end(unknown);
require('node:http').createServer(answer).listen(5999, '127.0.0.1');
`;

describe.skipIf(!ready.ok)('two hosts', () => {
  let bed: Bed;

  beforeAll(async () => {
    bed = await scene.mesh('e2e-reports', 2);
  });

  beforeEach(() => restore(bed));

  afterAll(() => bed?.down());

  const poll = <T>(read: () => Promise<T>) => expect.poll(read, { timeout: scene.HEAL_MS, interval: 500 });
  const taskOf = async (name: string) =>
    (await scene.tasksAt(bed.host(2))).find(({ service }) => service === name);
  /** Deploys the counters, and returns the name of the one on h2. */
  const deployCounters = async (): Promise<string> => {
    await scene.deploy(bed, 1, 'ops', COUNT);
    return (await running(bed, 'ops_count')).find(({ host }) => host === 2)!.task;
  };
  const logs = async (index: number, ...args: string[]): Promise<LogLine[]> => {
    const { code, out, err } = await scene.cli(bed.host(index), 'logs', '--json', ...args);
    expect({ code, err }).toEqual({ code: 0, err: '' });
    return out
      .split('\n')
      .filter(Boolean)
      .map((line) => JSON.parse(line));
  };

  it('have the output of each of six jobs that end at once, in order of time', async () => {
    await scene.deploy(
      bed,
      1,
      'f',
      service('migrate', 'command: echo migrated, restart: "no", deploy: { replicas: 6 }'),
    );
    for (const { index } of bed.hosts()) {
      const lines = await logs(index, 'f_migrate');
      expect(new Set(lines.map(({ task }) => task)).size).toBe(6);
      expect(lines.map(({ line }) => line)).toEqual(Array(6).fill('migrated'));
      const times = lines.map(({ at }) => at ?? '');
      expect(times).toEqual(times.toSorted());
    }
    expect((await scene.tasksAt(bed.host(2))).filter(({ containerId }) => containerId === null)).toEqual([]);
  });

  it('have the output after a crash until the service is removed, even if tasks and agents restart', async () => {
    const crash = service(
      'app',
      'command: sh -c "echo starting; sleep 1; echo FATAL no key >&2; exit 1", deploy: { restart_policy: { delay: 600s } }',
    );
    await scene.deploy(bed, 1, 'c', crash, '-d');
    const message = 'FATAL no key';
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
    await tell(bed.host(1), 'rm', 'c_app');
    await until(
      'its container is removed',
      scene.HEAL_MS,
      async () => (await containersOf(bed)).length === 0,
    );
  });

  it('follow the output from one run to the next, without repeated lines', async () => {
    const loop = service('beat', 'command: sh -c "date +%s%N", deploy: { restart_policy: { delay: 2s } }');
    await scene.deploy(bed, 1, 'b', loop, '-d');
    const seen: string[] = [];
    const following = (async () => {
      const query = { follow: true };
      for await (const { line } of scene.api(bed.host(2)).logs({ params: { service: 'b_beat' }, query })) {
        seen.push(line);
        if (seen.length === 3) return;
      }
    })();
    await until('three runs are seen', scene.HEAL_MS, async () => seen.length === 3);
    await following;
    expect(new Set(seen).size).toBe(3);
  });

  it('tell the output of a failing health check', async () => {
    const check = 'test: "echo no route to db; exit 1", interval: 500ms, retries: 1';
    await scene.deploy(bed, 1, 's', service('sick', `healthcheck: { ${check} }`), '-d');
    await until('why says it', scene.HEAL_MS, async () =>
      (await scene.cli(bed.host(2), 'why', '--json', 's_sick')).out.includes('no route to db'),
    );
  });

  it("keep the output after an update, and the old version's ports are free", async () => {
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

  it('run a command in a task from either host', async () => {
    const task = await deployCounters();
    for (const { index, name } of bed.hosts()) {
      const argv = ['shoal', 'exec', '-i', task, 'sh', '-c', 'hostname; echo but >&2; cat; exit 3'];
      const ran = await bed.exec(index, argv, { input: `from ${name}\n` });
      expect(ran).toEqual({
        code: 3,
        stdout: expect.stringMatching(`^[0-9a-f]{12}\nfrom ${name}\n$`),
        stderr: 'but\n',
      });
    }
  });

  it('give a command a terminal across hosts with the right size, and restore ours afterwards', async () => {
    const task = await deployCounters();
    const shell = [
      'stty cols 97 rows 29',
      'stty -g',
      // An older engine sets the size a moment after the command has begun.
      `shoal exec -it ${task} sh -c 'test -t 0 && until stty size | grep -q [1-9]; do sleep 0.1; done; stty size; exit 6'`,
      'echo code $?',
      'stty -g',
    ].join('; ');
    const ran = await bed.exec(1, ['script', '-qec', shell, '/dev/null']);
    expect(ran.stdout).toMatch(/29 97\r*\n/);
    expect(ran.stdout).toMatch(/code 6\r*\n/);
    const settings = ran.stdout.match(/^[0-9a-f]+(:[0-9a-f]+)+/gm) ?? [];
    expect(settings).toHaveLength(2);
    expect(settings[1]).toBe(settings[0]);
  });

  it('name a bad image, and the container that has a wanted port, and run the other tasks', async () => {
    for (const { index } of bed.hosts()) {
      ok(
        await bed.exec(index, [
          'sh',
          '-c',
          'setsid node -e "$0" >/dev/null 2>&1 </dev/null &',
          EMPTY_REGISTRY,
        ]),
      );
      ok(await bed.docker(index, 'run', '-d', '--name', 'foreign', '-p', '8081:80', 'shoal/web:test'));
      onTestFinished(async () => void (await bed.docker(index, 'rm', '--force', 'foreign')));
    }
    const services = {
      good: { image: 'shoal/web:test' },
      image: { image: '127.0.0.1:5999/nginx:nope' },
      port: { image: 'shoal/web:test', ports: [{ target: 80, published: 8081, mode: 'host' }] },
    };
    await scene.deploy(bed, 1, 'bad', JSON.stringify({ services }), '-d');
    // The words are those of the registry, or with the containerd image store those of Docker.
    await poll(() => taskOf('bad_image')).toMatchObject({
      message: expect.stringMatching(/manifest unknown|not found/),
    });
    await poll(() => taskOf('bad_port')).toMatchObject({
      message: expect.stringMatching(/8081\/tcp.*foreign/),
    });
    await poll(() => taskOf('bad_good')).toMatchObject({ state: 'running' });
  });

  it('report an engine that hangs or is gone, and use it again when it is back', async () => {
    const untilReported = async (): Promise<void> => {
      for (const host of bed.hosts()) {
        await poll(() => problemsAt(host)).toContain('engine-down h2');
        expect(await warningsAt(host)).not.toEqual([]);
      }
    };
    const untilWell = async (): Promise<void> => {
      for (const host of bed.hosts()) await poll(() => warningsAt(host)).toEqual([]);
    };
    const engine = bed.enginePid(2);
    process.kill(engine, 'SIGSTOP');
    await untilReported().finally(() => process.kill(engine, 'SIGCONT'));
    await untilWell();
    await bed.stopEngine(2, 'SIGKILL');
    await poll(() => warningsAt(bed.host(2))).toEqual([expect.stringContaining(bed.host(2).dockerSocket)]);
    await bed.startEngine(2);
    await untilWell();
    await scene.deploy(bed, 2, 'good', service('all', 'deploy: { mode: global }'));
  });

  it('follow a log through a loss of power without repeated lines, and tell what happened, also after a restart', async () => {
    const task = await deployCounters();
    const lines: LogLine[] = [];
    let isOver = false;
    const following = (async () => {
      const query = { follow: true, tail: 1 };
      for await (const line of scene.api(bed.host(1)).logs({ params: { service: 'ops_count' }, query })) {
        lines.push(line);
        if (isOver) return;
      }
    })();
    const numbersOf = (from: string, on: string): number[] =>
      lines
        .filter((line) => line.task === from && line.host === on && line.stream === 'stdout')
        .map(({ line }) => Number(line.match(/^at (\d+)$/)?.[1]));
    await until(`${task} speaks`, scene.HEAL_MS, () => numbersOf(task, 'h2').length > 2);

    const since = new Date().toISOString();
    await bed.kill(2);
    expect(await scene.cli(bed.host(1), 'exec', task, 'true')).toMatchObject({
      code: 1,
      err: expect.stringContaining('h2'),
    });
    await until(`${task} speaks on h1`, scene.HEAL_MS, () => numbersOf(task, 'h1').length > 3);
    isOver = true;
    await following;
    const remarks = lines.filter(({ stream }) => stream === 'shoal').map(({ line }) => line);
    expect(remarks).toEqual([expect.stringContaining('h2')]);
    for (const name of new Set(lines.map((line) => line.task)))
      for (const on of ['h1', 'h2']) {
        const numbers = numbersOf(name, on);
        const [first = 0] = numbers;
        expect(numbers, `${name} on ${on}`).toEqual(numbers.map((_, at) => first + at));
      }

    await bed.raise(2);
    await scene.untilAllAlive(bed);
    const story = await eventsAt(bed.host(1));
    const told = (kind: string): EventInfo[] =>
      story.filter((event) => event.kind === kind && event.at >= since);
    expect(told('host.failed')).toMatchObject([{ host: 'h2', cause: expect.stringContaining('h1') }]);
    expect(told('task.moved')).toMatchObject([{ task, from: 'h2', cause: expect.stringContaining('h2') }]);
    expect(told('task.moved')[0]!.at >= told('host.failed')[0]!.at).toBe(true);
    expect(told('host.back').map(({ host }) => host)).toContain('h2');
    expect(story.findLast(({ kind }) => kind === 'service.deployed')).toMatchObject({
      service: 'ops_count',
      by: 'h1',
      seenBy: expect.arrayContaining(['h1', 'h2']),
    });

    await Promise.all([1, 2].map((index) => bed.stopAgent(index, 'SIGKILL')));
    await Promise.all([1, 2].map((index) => bed.startAgent(index)));
    await scene.untilAllAlive(bed);
    for (const host of bed.hosts()) {
      const later = (await eventsAt(host)).map(({ id }) => id);
      expect(story.filter(({ id }) => !later.includes(id))).toEqual([]);
    }
  });

  it('tell how to free the port that Swarm mode has taken', async () => {
    await bed.stopAgent(2);
    onTestFinished(async () => void ok(await bed.docker(2, 'swarm', 'leave', '--force')));
    ok(await bed.docker(2, 'swarm', 'init', '--advertise-addr', bed.host(2).address));
    const flags = ['--engine', 'none', '--http', 'none', '--dns', 'none'];
    expect(await bed.exec(2, ['shoal', 'agent', ...flags])).toEqual({
      code: 1,
      stdout: '',
      stderr: expect.stringMatching(/7946.*docker swarm leave/),
    });
  });

  // This comes last, since h2 stays strained for five minutes.
  it('show that one is short of memory, and give it no new task', async () => {
    const first = bed.host(1);
    const task = await deployCounters();
    const inside = async (script: string) =>
      expect(await bed.exec(2, ['sh', '-ec', script])).toMatchObject({ code: 0 });
    // Each test host has a mount namespace, a /proc and a /run of its own.
    await inside(`sed 's/^MemAvailable:.*/MemAvailable: 1024 kB/' /proc/meminfo > /run/meminfo
      mount --bind /run/meminfo /proc/meminfo`);
    onTestFinished(() => inside('umount --lazy /proc/meminfo'));
    const hosts = () => tell(first, 'host', 'ls');
    await expect
      .poll(hosts, { timeout: 60_000 + scene.HEAL_MS, interval: 2_000 })
      .toMatch(/h2 +alive, low on memory/);
    expect(await tell(first, 'status')).toContain('risk low-memory: memory has run low on h2');
    const scrape = "fetch('http://127.0.0.1:7080/metrics').then((one) => one.text()).then(console.log)";
    const metrics = await bed.exec(1, [process.execPath, '-e', scrape]);
    expect(metrics.stdout).toContain('shoal_host_strain{host="h2",strain="memory"} 1');

    await scene.deploy(bed, 2, 'fresh', COUNT);
    expect((await running(bed, 'fresh_count')).map(({ host }) => host)).toEqual([1, 1]);
    expect(await tell(first, 'why', 'fresh_count.2')).toContain('because it had enough available memory');

    await inside(`echo 'oom_kill 999999' > /run/vmstat; mount --bind /run/vmstat /proc/vmstat`);
    onTestFinished(() => inside('umount --lazy /proc/vmstat'));
    await poll(async () => (await scene.cli(first, 'status')).out).toContain(`${task} (up to 32 MiB)`);
    expect(await problemsAt(first)).toEqual(['no-memory h2']);
  });
});
