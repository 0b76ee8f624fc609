// A wait shows what it waits for. The commands go to host 1, and the tasks run on host 2.

import { randomBytes } from 'node:crypto';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { LAUNCHER } from '../../cli/hosts.ts';
import { shoal } from '../../cli/run.ts';
import { type Bed, ok, until, WEB_IMAGE } from '../../hosts/bed.ts';
import { compose, composeAvailable } from '../../hosts/compose.ts';
import { type Registry, registryAvailable, registryOf } from '../../hosts/registry.ts';
import { type Relay, relayOf } from '../../hosts/registry-relay.ts';
import { run } from '../../hosts/run.ts';
import * as scene from '../../hosts/scenario.ts';

const ready = await registryAvailable();
const hasCompose = await composeAvailable();
if (!ready.ok) console.warn(`left out: the progress of a wait, because ${ready.why}`);

/** An engine downloads three layers at a time. Four tests pull at once, and the last one would get no byte for a minute. */
const MORE_DOWNLOADS = `mkdir -p /etc/docker && mount -t tmpfs tmpfs /etc/docker &&
  echo '{"max-concurrent-downloads": 10}' >/etc/docker/daemon.json`;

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

  /** Returns all that a real terminal gets. */
  async function deployOnTerminal(cwd: string): Promise<string> {
    const line = `cd ${cwd} && CI= TERM=xterm ${LAUNCHER} --socket ${bed.host(1).shoalSocket} deploy`;
    const { stdout } = await run(['script', '-qec', line, '/dev/null'], { timeoutMs: 2 * scene.HEAL_MS });
    console.log(JSON.stringify(stdout.slice(-1500)));
    return stdout;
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

  it('outlasts a slow pull, and prints its bytes', async () => {
    const cwd = write('slow', { web: { image: `${slow.address}/slow` } }, 7);
    await push(cwd, 'slow');
    const { code, err } = await deploy(cwd);
    expect(code).toBe(0);
    expect(err.match(/^slow_web\.1 on \S+: pulling, \S+, [\d.]+ of [\d.]+ MiB$/gm)?.length).toBeGreaterThan(
      5,
    );
  });

  it('shows a pull in a table on a terminal, and runs out when the bytes stall', async () => {
    const cwd = write('stall', { web: { image: `${stalling.address}/stall` } }, 7);
    await push(cwd, 'stall');
    stalling.behave({ bytesPerSecond: 100_000 });
    const onTerminal = deployOnTerminal(cwd);
    await until('the first bytes have come', scene.HEAL_MS, async () => {
      const { data } = await scene.api(bed.host(1)).call('GET /tasks', { query: { activity: true } });
      return data.some(({ name, activity }) => name === 'stall_web.1' && activity?.detail?.includes(' of '));
    });
    stalling.behave({ bytesPerSecond: 0 });
    const [shown, { code, err }] = await Promise.all([onTerminal, deploy(cwd)]);
    expect(shown).toMatch(/NAME +HOST +STATE +MESSAGE\r\n.*\r\nstall_web\.1 +\S+ +pulling .* of [\d.]+ MiB/);
    expect(code).toBe(1);
    expect(err).toMatch(/^shoal: not all tasks run after .* pulls .* of [\d.]+ MiB/m);
  });

  it('shows the last line of a task that does not become healthy', async () => {
    const command = ['sh', '-c', 'echo no database yet; exec sleep 1000'];
    const healthcheck = { test: 'false', interval: '5s', start_period: '5m' };
    const cwd = write('sick', { web: { image: WEB_IMAGE, command, healthcheck } });
    const { err } = await deploy(cwd, '--timeout', '1m');
    expect(err).toMatch(/^shoal: .*not healthy yet, last line: no database yet/m);
  });

  it.skipIf(!hasCompose.ok)('shows the pull and the failing job of a replacement', async () => {
    const web = { image: WEB_IMAGE, stop_grace_period: '1s' };
    await compose(bed, 2, write('old', { web }), 'up', '--detach');
    const migrate = { image: `${slow.address}/old`, command: ['sh', '-c', 'echo one; echo two; exit 3'] };
    const depends_on = { migrate: { condition: 'service_completed_successfully' } };
    const cwd = write('old', { migrate, web: { ...web, depends_on } }, 2);
    await push(cwd, 'old');
    const { code, err } = await deploy(cwd, '--replace-compose');
    expect(code).toBe(1);
    expect(err).toMatch(/\/old\S* on \S+: pulling, [\d.]+ of [\d.]+ MiB$/m);
    expect(err).toMatch(/^old_migrate\.1 \| one$/m);
  });

  it.skipIf(!hasCompose.ok)('of a replacement runs out when its pull stalls, and stops nothing', async () => {
    const stuck = relayOf(bed, registry, 5012);
    await stuck.start();
    stuck.behave({ bytesPerSecond: 0 });
    await compose(bed, 2, write('stuck', { web: { image: WEB_IMAGE } }), 'up', '--detach');
    const cwd = write('stuck', { web: { image: `${stuck.address}/stuck` } }, 1);
    await push(cwd, 'stuck');
    const { code, err } = await deploy(cwd, '--replace-compose');
    stuck.behave({});
    expect(code).toBe(1);
    expect(err).toContain('no bytes of the images came for 60 s, so nothing was stopped');
  });

  it("prints a job's output, of that run alone", async () => {
    const stack = (script: string) =>
      write('job', {
        migrate: { image: WEB_IMAGE, command: ['sh', '-c', script], healthcheck: { disable: true } },
        web: { image: WEB_IMAGE, depends_on: { migrate: { condition: 'service_completed_successfully' } } },
      });
    const outputOf = async (script: string) => {
      const { code, err } = await deploy(stack(script));
      if (code !== 0) expect(err).toMatch(/^shoal: .*exited with code 3: four/m);
      return [code, ...(err.match(/(?<=^job_migrate\.1 \| ).*/gm) ?? [])];
    };
    expect(await outputOf('echo one; sleep 2; echo two')).toEqual([0, 'one', 'two']);
    expect(await outputOf('echo three; echo four; exit 3')).toEqual([1, 'three', 'four']);
    expect(await outputOf("printf '\\033[2Jfive\\n'")).toEqual([0, 'five']);
    expect(await outputOf("printf '\\033[2Jfive\\n'")).toEqual([0]);
  });

  it('shows the bytes of a built image on its way between hosts', {
    concurrent: false,
  }, async () => {
    const cwd = write('built', { web: { build: '.' } }, 10);
    ok(await bed.exec(1, 'tc qdisc replace dev eth0 root tbf rate 6mbit burst 64k latency 100ms'.split(' ')));
    const { code, err } = await deploy(cwd);
    await bed.exec(1, 'tc qdisc del dev eth0 root'.split(' '));
    expect(code).toBe(0);
    expect(err).toMatch(/^built_web\.1 on \S+: pulling, .* MiB from \S+$/m);
  });
});
