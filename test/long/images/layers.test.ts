// Only the layers that a host lacks travel. Host 1 has Docker 20.10, host 2 a current one with the classic
// image store, and host 3 the containerd image store.

import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { openEngine } from '../../../agent/drivers/engine/engine.ts';
import { shoal } from '../../cli/run.ts';
import { carryImage } from '../../engine/carry-image.ts';
import { type Bed, ok, until } from '../../hosts/bed.ts';
import { running } from '../../hosts/containers.ts';
import { WEB_IMAGE } from '../../hosts/images.ts';
import { HEAL_MS, mesh } from '../../hosts/scenario.ts';
import { available } from '../../hosts/setup.ts';

const ready = available();
if (!ready.ok) console.warn(`left out: layers on real hosts, because ${ready.why}`);

const BASE = Number(process.env.SHOAL_TEST_BASE_MB ?? 5) * 1e6;
/** More than a small layer and all other traffic of a deploy. */
const LITTLE = 1.2e6;
const HOSTS = [1, 2, 3];

let bed: Bed;
let cwd: string;

const engineOf = (host: number) =>
  openEngine(`unix://${bed.host(host).dockerSocket}`, { mesh: () => 'test', host: 'test' });

async function carry(
  from: number,
  to: number,
  image: string,
  chains?: string[],
  id?: string,
): Promise<number> {
  const [source, target] = [engineOf(from), engineOf(to)];
  try {
    return await carryImage(source, target, image, chains ?? (await target.layerChains()), undefined, id);
  } finally {
    await Promise.all([source.close(), target.close()]);
  }
}

const build = async (host: number, image: string) =>
  ok(await bed.exec(host, ['docker', 'build', '-t', image, cwd], { env: { DOCKER_BUILDKIT: '0' } }));
const idOf = async (host: number, image: string) =>
  ok(await bed.docker(host, 'image', 'inspect', '-f', '{{.Id}}', image));

/** Bytes that the host's network card has received. */
const received = async (host: number): Promise<number> =>
  Number(/eth0:\s*(\d+)/.exec((await bed.exec(host, ['cat', '/proc/net/dev'])).stdout)?.[1]);

/**
 * Builds with the engine of `builder`, like a laptop, and deploys through `first`. Returns the bytes that
 * went to it and to each host.
 */
async function deploy(
  builder: number,
  first: number,
  text: string,
): Promise<{ sent: number; hosts: number[] }> {
  writeFileSync(join(cwd, 'text'), text);
  const before = await Promise.all(HOSTS.map(received));
  const socket = join(cwd, '..', 'counted.sock');
  let sent = 0;
  const counter = createServer({ allowHalfOpen: true }, (client) => {
    const agent = connect(bed.host(first).shoalSocket).on('error', () => client.destroy());
    client
      .on('error', () => agent.destroy())
      .pipe(agent)
      .pipe(client);
    client.on('data', ({ length }) => {
      sent += length;
    });
  }).listen(socket);
  await once(counter, 'listening');
  const DOCKER_HOST = `unix://${bed.host(builder).dockerSocket}`;
  const env = { PATH: process.env.PATH ?? '', HOME: cwd, DOCKER_HOST, DOCKER_BUILDKIT: '0' };
  const { code, err } = await shoal(['deploy', '-d', '--build', 'site'], { socket, cwd, env });
  counter.close();
  expect(code, err).toBe(0);
  expect(err.match(/^sending /gm)?.length ?? 0, err).toBeLessThan(2);
  await until(`all hosts serve "${text}"`, HEAL_MS, async () => {
    const tasks = await running(bed, 'site_page');
    const pages = await Promise.all(
      tasks.map(({ host, id }) => bed.docker(host, 'exec', id, 'cat', '/www/index.html')),
    );
    return pages.length === HOSTS.length && pages.every(({ stdout }) => stdout === text);
  });
  const hosts = (await Promise.all(HOSTS.map(received))).map((now, at) => now - before[at]!);
  const peak = /VmHWM:\s*(.*)/.exec(readFileSync(`/proc/${bed.agentPid(first)}/status`, 'utf8'))?.[1];
  console.log(
    `measured: ${text}: ${sent} bytes to the first host, ${hosts.join(', ')} between hosts, peak memory ${peak}`,
  );
  return { sent, hosts };
}

// Each test goes on where the last has ended.
describe.skipIf(!ready.ok)('an image with one changed line', () => {
  beforeAll(async () => {
    bed = await mesh('layers', 3, { oldDocker: [1], classicStore: [2] });
    expect((await bed.docker(3, 'info')).stdout).toContain('io.containerd.snapshotter');
    cwd = join(bed.host(1).dir, 'site');
    mkdirSync(cwd);
    const service =
      '{build: ., stop_grace_period: 0s, deploy: {mode: global, update_config: {parallelism: 0}}}';
    writeFileSync(join(cwd, 'compose.yaml'), `services:\n  page: ${service}\n`);
    writeFileSync(join(cwd, 'base'), randomBytes(BASE));
    writeFileSync(join(cwd, 'Dockerfile'), `FROM ${WEB_IMAGE}\nCOPY base /base\n`);
    await build(1, 'base:1');
    writeFileSync(join(cwd, '.dockerignore'), 'base\n');
    writeFileSync(join(cwd, 'Dockerfile'), 'FROM base:1\nCOPY text /www/index.html\n');
  });
  afterAll(() => bed?.down());

  it('is deployed without its base, once the hosts have that', async () => {
    const first = await deploy(1, 2, 'the first deploy');
    expect(Math.min(first.sent, first.hosts[2]!)).toBeGreaterThan(BASE);
    const second = await deploy(1, 2, 'built by the older Docker');
    expect(second.sent).toBeLessThan(LITTLE);
    for (const host of [2, 3]) await carry(1, host, 'base:1', []);
    const third = await deploy(2, 2, 'built by the newer Docker');
    expect(third.hosts[0]).toBeLessThan(LITTLE + BASE / 100);
    const fourth = await deploy(2, 3, 'sent to the containerd image store');
    expect(fourth.sent).toBeLessThan(LITTLE);
    // This store refuses the older format with layers missing.
    const fifth = await deploy(1, 3, 'sent as a whole');
    expect(fifth.sent).toBeGreaterThan(BASE);
    expect(fifth.hosts[1]).toBeLessThan(LITTLE + BASE / 100);
  });

  it.each([
    [1, 2],
    [2, 1],
    [2, 3],
    [3, 1],
    [3, 2],
  ])('goes from host %i to host %i without its base', async (from, to) => {
    const image = `pair:${from}-${to}`;
    writeFileSync(join(cwd, 'text'), image);
    await build(from, image);
    expect(await carry(from, to, image)).toBeLessThan(LITTLE);
    const { stdout } = await bed.docker(to, 'run', '--rm', '--entrypoint', 'cat', image, '/www/index.html');
    expect(stdout).toBe(image);
    // The containerd image store uses the digest of the manifest as the id.
    if (from !== 3 && to !== 3) expect(await idOf(to, image)).toBe(await idOf(from, image));
  });

  it.each(HOSTS)('that host %i has built is only loaded if it matches its id', async (from) => {
    const image = `checked:${from}`;
    ok(
      await bed.exec(from, [
        'docker',
        'run',
        '--name',
        'checked',
        '--entrypoint',
        'touch',
        WEB_IMAGE,
        `/${from}`,
      ]),
    );
    ok(await bed.docker(from, 'commit', 'checked', image));
    const id = (await idOf(from, image)).trim();
    const otherId = (await idOf(from, WEB_IMAGE)).trim();
    const expectImage = async (host: number) =>
      ok(await bed.docker(host, 'run', '--rm', '--pull=never', '--entrypoint', 'ls', image, `/${from}`));
    for (const to of HOSTS.filter((host) => host !== from)) {
      await expect(carry(from, to, image, [], otherId)).rejects.toThrow('does not match the id');
      expect((await bed.docker(to, 'image', 'inspect', image)).code).not.toBe(0);
      // The containerd image store needs all layers of an image that it gets by the id of its config.
      await carry(from, to, image, to === 3 ? [] : undefined, id);
      await expectImage(to);
    }
    // The containerd image store can prove the id of either store to its like.
    ok(await bed.docker(from, 'rm', 'checked'));
    const engine = engineOf(3);
    const remove = async () => ok(await bed.docker(3, 'rmi', image));
    await carryImage(engine, engine, image, [], remove, id).finally(() => engine.close());
    await expectImage(3);
  });

  it.each([1, 3])('is not kept by host %i if a layer is missing', async (to) => {
    const image = `lacking:${to}`;
    writeFileSync(join(cwd, 'text'), randomBytes(200_000));
    await build(2, image);
    const source = engineOf(2);
    await expect(carry(2, to, image, await source.layerChains())).rejects.toThrow();
    await source.close();
    expect((await bed.docker(to, 'image', 'inspect', image)).code).not.toBe(0);
    await carry(2, to, image, []);
    ok(await bed.docker(to, 'run', '--rm', '--entrypoint', 'true', image));
  });

  it('leaves no temporary files', async () => {
    for (const host of HOSTS)
      await expect.poll(() => readdirSync(join(bed.host(host).dir, 'docker', 'tmp'))).toEqual([]);
  });
});
