// A wait shows what it waits for. The commands go to host 1, and the tasks run on host 2.

import { randomBytes } from 'node:crypto';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { shoal } from '../../cli/run.ts';
import { type Bed, ok, until, WEB_IMAGE } from '../../hosts/bed.ts';
import { compose, composeAvailable, projectOf } from '../../hosts/compose.ts';
import { type Registry, registryAvailable, registryOf } from '../../hosts/registry.ts';
import { type Relay, relayOf } from '../../hosts/registry-relay.ts';
import * as scene from '../../hosts/scenario.ts';

const ready = await registryAvailable();
const hasCompose = await composeAvailable();
if (!ready.ok) console.warn(`left out: the progress of a wait, because ${ready.why}`);

/**
 * An engine downloads three layers at a time. Four tests pull at once, and the last one would get no byte for
 * a minute.
 */
const MORE_DOWNLOADS = `mkdir -p /etc/docker && mount -t tmpfs tmpfs /etc/docker &&
  echo '{"max-concurrent-downloads": 10}' >/etc/docker/daemon.json`;

function crashFile(script: string, DB: string): string {
  const placement = { constraints: ['node.hostname==h2'] };
  const deploy = { placement, update_config: { failure_action: 'rollback', monitor: '10s' } };
  const web = {
    image: WEB_IMAGE,
    command: ['sh', '-c', script],
    environment: { DB },
    secrets: ['key'],
    deploy,
  };
  return JSON.stringify({ services: { web }, secrets: { key: { file: './key' } } });
}

describe.skipIf(!ready.ok).concurrent('a wait', () => {
  let bed: Bed;
  let registry: Registry;
  let slow: Relay;
  let stalling: Relay;

  /** Writes a stack into a folder of its own, with an image of `mebibytes` random bytes to build. */
  function write(stack: string, services: Record<string, object>, mebibytes = 0): string {
    const cwd = join(bed.host(1).dir, stack);
    mkdirSync(cwd, { recursive: true });
    const deploy = { placement: { constraints: [`node.hostname==${bed.host(2).name}`] } };
    const placed = Object.entries(services).map(([name, one]) => [name, { deploy, ...one }]);
    writeFileSync(join(cwd, 'compose.yaml'), JSON.stringify({ services: Object.fromEntries(placed) }));
    writeFileSync(join(cwd, 'data'), randomBytes(mebibytes * 2 ** 20));
    writeFileSync(join(cwd, 'Dockerfile'), `FROM ${WEB_IMAGE}\nCOPY data /data\n`);
    return cwd;
  }

  async function push(cwd: string, name: string): Promise<void> {
    const image = `${registry.address}/${name}`;
    ok(await bed.exec(1, ['docker', 'build', '-t', image, cwd], { env: { DOCKER_BUILDKIT: '0' } }));
    ok(await bed.docker(1, 'push', image));
  }

  async function deploy(cwd: string, ...flags: string[]) {
    const { shoalSocket: socket, dockerSocket } = bed.host(1);
    const docker = { DOCKER_HOST: `unix://${dockerSocket}`, DOCKER_BUILDKIT: '0' };
    const env = { PATH: process.env.PATH ?? '', HOME: cwd, ...docker };
    const ran = await shoal(['deploy', ...flags], { socket, cwd, env });
    console.log(ran.err);
    return ran;
  }

  /** Waits until the API has shown two different amounts of a task's image. */
  async function untilBytesMove(task: string): Promise<void> {
    const amounts = new Set<string>();
    const countAmounts = async (): Promise<number> => {
      const { data } = await scene.api(bed.host(1)).call('GET /tasks', { query: { activity: true } });
      const activity = data.find(({ name }) => name === task)?.activity;
      if (activity?.isPulling && activity.moves && activity.detail) amounts.add(activity.detail);
      return amounts.size;
    };
    await expect.poll(countAmounts, { timeout: scene.HEAL_MS, interval: 500 }).toBeGreaterThan(1);
  }

  beforeAll(async () => {
    bed = await scene.mesh('progress', 2);
    ok(await bed.exec(2, ['sh', '-c', MORE_DOWNLOADS]));
    process.kill(bed.enginePid(2), 'SIGHUP');
    registry = registryOf(bed, 5000);
    [slow, stalling] = [relayOf(bed, registry, 5010), relayOf(bed, registry, 5011)];
    await Promise.all([registry.start(), slow.start(), stalling.start()]);
    slow.behave({ bytesPerSecond: 100_000 });
    // The engine downloads a shared layer once for all pulls, so a stalled one would hold up the other tests.
    await push(write('base', {}), 'base');
    ok(await bed.docker(2, 'pull', `${registry.address}/base`));
  });

  afterAll(() => bed?.down());

  it('outlasts a slow pull, and knows its bytes', async () => {
    const cwd = write('slow', { web: { image: `${slow.address}/slow` } }, 7);
    await push(cwd, 'slow');
    const [{ code }] = await Promise.all([deploy(cwd), untilBytesMove('slow_web.1')]);
    expect(code).toBe(0);
  });

  it('runs out when the bytes of a pull stall', async () => {
    const cwd = write('stall', { web: { image: `${stalling.address}/stall` } }, 7);
    await push(cwd, 'stall');
    stalling.behave({ bytesPerSecond: 100_000 });
    const ended = deploy(cwd);
    await untilBytesMove('stall_web.1');
    stalling.behave({ bytesPerSecond: 0 });
    expect(await ended).toMatchObject({ code: 1, err: expect.stringContaining('stall_web.1') });
  });

  it('shows the last line of a task that does not become healthy', async () => {
    const command = ['sh', '-c', 'echo no database yet at $$DB; exec sleep 1000'];
    const healthcheck = { test: 'false', interval: '5s', start_period: '5m' };
    const environment = { DB: 'postgres://app:hunter2@db' };
    const cwd = write('sick', { web: { image: WEB_IMAGE, command, environment, healthcheck } });
    await deploy(cwd, '--detach');
    await until('the task has written its line', scene.HEAL_MS, async () => {
      const { out } = await scene.cli(bed.host(1), 'logs', 'sick_web');
      return out.includes('no database yet');
    });
    const { code, err } = await deploy(cwd, '--timeout', '10s');
    expect([code, err]).toEqual([1, expect.stringContaining('no database yet at $DB')]);
  });

  it('shows the last lines of a crash, without the values of its variables and secrets', async () => {
    const crash = 'seq 30; echo no access with $$(cat /run/secrets/key); echo to $$DB; exit 1';
    const cwd = write('crash', {});
    writeFileSync(join(cwd, 'key'), 'the key itself');
    writeFileSync(join(cwd, 'compose.yaml'), crashFile('exec sleep 1000', 'none'));
    expect(await deploy(cwd)).toMatchObject({ code: 0 });
    writeFileSync(join(cwd, 'compose.yaml'), crashFile(crash, 'postgres://app:hunter2@db'));
    const { code, out, err } = await deploy(cwd);
    const lines = err.split('\n').flatMap((line) => /^crash_web\.1 \| (.*)/.exec(line)?.[1] ?? []);
    const numbers = Array.from({ length: 18 }, (_, at) => `${13 + at}`);
    expect([code, lines]).toEqual([1, [...numbers, 'no access with [secret crash_key]', 'to $DB']]);
    expect(out + err).not.toMatch(/hunter2|the key itself/);
  });

  it.skipIf(!hasCompose.ok)('shows the pull and the failing job of a replacement', async () => {
    const web = { image: WEB_IMAGE, stop_grace_period: '1s' };
    await compose(bed, 2, write('old', { web }), 'up', '--detach');
    const migrate = {
      image: `${slow.address}/old`,
      command: ['sh', '-c', 'echo alpha | tr a-z A-Z; echo bravo; exit 3'],
    };
    const depends_on = { migrate: { condition: 'service_completed_successfully' } };
    const cwd = write('old', { migrate, web: { ...web, depends_on } }, 2);
    await push(cwd, 'old');
    const { code, err } = await deploy(cwd, '--replace-compose');
    expect(code).toBe(1);
    expect(err).toContain(`${slow.address}/old`);
    expect(err).toContain('ALPHA');
  });

  it.skipIf(!hasCompose.ok)('of a replacement runs out when its pull stalls, and stops nothing', async () => {
    const stuck = relayOf(bed, registry, 5012);
    await stuck.start();
    stuck.behave({ bytesPerSecond: 0 });
    await compose(bed, 2, write('stuck', { web: { image: WEB_IMAGE } }), 'up', '--detach');
    const before = await projectOf(bed, 2, 'stuck');
    const cwd = write('stuck', { web: { image: `${stuck.address}/stuck` } }, 1);
    await push(cwd, 'stuck');
    const { code, err } = await deploy(cwd, '--replace-compose');
    stuck.behave({});
    expect(code).toBe(1);
    expect(err).toContain(`${stuck.address}/stuck`);
    expect(await projectOf(bed, 2, 'stuck')).toEqual(before);
  });

  it("prints a job's output, of that run alone", async () => {
    const stack = (script: string) =>
      write('job', {
        migrate: { image: WEB_IMAGE, command: ['sh', '-c', script], healthcheck: { disable: true } },
        web: { image: WEB_IMAGE, depends_on: { migrate: { condition: 'service_completed_successfully' } } },
      });
    // Only the output is in capitals, so a message that quotes the command does not count.
    const say = (word: string): string => `echo ${word} | tr a-z A-Z`;
    const outputOf = async (script: string) => {
      const { code, err } = await deploy(stack(script));
      expect(err).not.toContain('\x1b');
      return [code, ...new Set(err.match(/ALPHA|BRAVO|CHARLIE|DELTA|FOXTROT/g))];
    };
    expect(await outputOf(`${say('alpha')}; sleep 2; ${say('bravo')}`)).toEqual([0, 'ALPHA', 'BRAVO']);
    const [code, ...words] = await outputOf(`${say('charlie')}; ${say('delta')}; exit 3`);
    expect([code, words.toSorted()]).toEqual([1, ['CHARLIE', 'DELTA']]);
    const clearing = `printf '\\033[2J'; ${say('foxtrot')}`;
    expect(await outputOf(clearing)).toEqual([0, 'FOXTROT']);
    expect(await outputOf(clearing)).toEqual([0]);
  });

  it('shows the bytes of a built image on its way between hosts', {
    concurrent: false,
  }, async () => {
    const cwd = write('built', { web: { build: '.' } }, 6);
    ok(await bed.exec(1, 'tc qdisc replace dev eth0 root tbf rate 6mbit burst 64k latency 100ms'.split(' ')));
    const [{ code }] = await Promise.all([deploy(cwd), untilBytesMove('built_web.1')]);
    await bed.exec(1, 'tc qdisc del dev eth0 root'.split(' '));
    expect(code).toBe(0);
  });
});
