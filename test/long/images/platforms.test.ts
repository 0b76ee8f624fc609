// Builds in the containerd image store, and images for another processor (rule N23). Host 2 has that store, host 1 the classic one.

import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { shoal } from '../../cli/run.ts';
import { type Bed, ok, until } from '../../hosts/bed.ts';
import { BUILDX, configWithBuildx } from '../../hosts/buildx.ts';
import { running } from '../../hosts/containers.ts';
import { dockerAt } from '../../hosts/docker-cli.ts';
import { WEB_IMAGE } from '../../hosts/images.ts';
import { registryAvailable, registryOf } from '../../hosts/registry.ts';
import { cli, HEAL_MS, mesh, untilAllAlive } from '../../hosts/scenario.ts';
import { available } from '../../hosts/setup.ts';
import { prepareRelease, startReleasedAgent } from '../upgrade/released.ts';

const needs = [available(), await registryAvailable(), await BUILDX.fetch(), await prepareRelease()];
for (const need of needs)
  if (!need.ok) console.warn(`left out: platforms on real hosts, because ${need.why}`);
const [OWN, FOREIGN] =
  process.arch === 'arm64' ? ['linux/arm64', 'linux/amd64'] : ['linux/amd64', 'linux/arm64'];
const REFUSAL = `is for ${FOREIGN}, but no host has such a processor (the hosts for it are ${OWN})`;
const QUICK = 'stop_grace_period: 0s, deploy: {mode: global, update_config: {parallelism: 0, monitor: 1s}}';

let bed: Bed;
let cwd: string;
let config: string;

const envOf = (builder: number) => ({
  PATH: process.env.PATH ?? '',
  HOME: cwd,
  DOCKER_HOST: `unix://${bed.host(builder).dockerSocket}`,
  ...(builder === 2 ? { DOCKER_CONFIG: config } : { DOCKER_BUILDKIT: '0' }),
});

/** Builds with the engine of `builder`, like a laptop, and deploys through the other host. */
function deploy(builder: number, stack: string, service: string, ...flags: string[]) {
  writeFileSync(join(cwd, 'compose.yaml'), `services:\n  page: {${service}}\n`);
  return shoal(['deploy', ...flags, stack], {
    socket: bed.host(3 - builder).shoalSocket,
    cwd,
    env: envOf(builder),
  });
}

async function serve(builder: number, text: string): Promise<string> {
  writeFileSync(join(cwd, 'text'), text);
  const { code, out, err } = await deploy(builder, 'site', `build: ., ${QUICK}`, '--build');
  expect(code, out + err).toBe(0);
  await until(`both hosts serve "${text}"`, HEAL_MS, async () => {
    const tasks = await running(bed, 'site_page');
    const pages = await Promise.all(
      tasks.map(({ host, id }) => bed.docker(host, 'exec', id, 'cat', '/www/index.html')),
    );
    return pages.length === 2 && pages.every(({ stdout }) => stdout === text);
  });
  return out + err;
}

const containers = async () => (await running(bed, 'site_page')).map(({ id }) => id).sort();
const imagesOn = async (host: number, name: string) =>
  ok(await bed.docker(host, 'images', '--format', '{{.Tag}}', name))
    .split('\n')
    .filter(Boolean);

/** Docker 20.10 ignores the platform of an import, so host 2 makes the image. */
async function importForeign(host: number, image: string): Promise<void> {
  const made = `tar -C ${cwd} -c text | docker import --platform ${FOREIGN} - ${image}`;
  const moved = `docker save ${image} | docker -H unix://${bed.host(1).dockerSocket} load && docker rmi ${image}`;
  ok(await bed.exec(2, ['sh', '-c', host === 2 ? made : `${made} && ${moved}`]));
}

describe.skipIf(needs.some((need) => !need.ok))('hosts of both image stores', () => {
  beforeAll(async () => {
    bed = await mesh('platforms', 2, { oldDocker: [1] });
    expect((await bed.docker(2, 'info')).stdout).toContain('io.containerd.snapshotter');
    cwd = join(bed.host(1).dir, 'site');
    mkdirSync(cwd);
    config = configWithBuildx(join(bed.host(1).dir, 'with-buildx'));
    writeFileSync(join(cwd, 'Dockerfile'), `FROM ${WEB_IMAGE}\nCOPY text /www/index.html\n`);
    writeFileSync(join(cwd, 'text'), 'text');
  });
  afterAll(() => bed?.down());

  it('make no new release of unchanged files', async () => {
    expect(await serve(2, 'one')).toContain('exporting manifest');
    const before = await containers();
    const again = await serve(2, 'one');
    expect(again).toMatch(/site_page +unchanged/);
    expect(again).not.toContain('sending');
    expect(await containers()).toEqual(before);
  });

  it('run what the other one has built, and prune it', async () => {
    await serve(1, 'two');
    expect(await cli(bed.host(1), 'rm', '--stack', 'site')).toMatchObject({ code: 0 });
    // A machine that builds for another host keeps its images, like a laptop: here `latest` and one exact tag.
    await until('only the images of the builders are left', HEAL_MS, async () => {
      await cli(bed.host(1), 'image', 'prune');
      return (await imagesOn(1, 'site-page')).length === 2 && (await imagesOn(2, 'site-page')).length === 2;
    });
  });

  it('prune an image that the containerd store has built for its own agent', async () => {
    writeFileSync(join(cwd, 'text'), 'own');
    const { code, out, err } = await shoal(['deploy', 'own'], {
      socket: bed.host(2).shoalSocket,
      cwd,
      env: envOf(2),
    });
    expect(code, out + err).toBe(0);
    expect(await cli(bed.host(1), 'rm', '--stack', 'own')).toMatchObject({ code: 0 });
    await until('no such image is left', HEAL_MS, async () => {
      await cli(bed.host(1), 'image', 'prune');
      return [...(await imagesOn(1, 'own-page')), ...(await imagesOn(2, 'own-page'))].length === 0;
    });
  });

  it('refuse a build for another processor before it is sent', async () => {
    const build = `build: {dockerfile_inline: "FROM scratch\\nCOPY text /", platforms: [${FOREIGN}]}`;
    const { code, err } = await deploy(2, 'built', build);
    expect({ code, err }).toEqual({ code: 1, err: expect.stringContaining(REFUSAL) });
    expect(await imagesOn(1, 'built-page')).toEqual([]);
  });

  it('build an image anew that is here for another processor', async () => {
    await importForeign(2, 'stale-page');
    const { code, out, err } = await deploy(2, 'stale', `build: ., ${QUICK}`);
    expect(code, out + err).toBe(0);
  });

  it.each([1, 2])('refuse an image for another processor that was loaded on host %i', async (host) => {
    await importForeign(host, `loaded:${host}`);
    const { code, err } = await deploy(1, 'loaded', `image: "loaded:${host}"`, '--timeout', '5s');
    expect({ code, err }).toEqual({ code: 1, err: expect.stringContaining(REFUSAL) });
  });

  it('refuse a platform that no host emulates', async () => {
    const { code, err } = await deploy(1, 'asked', `image: "loaded:1", platform: ${FOREIGN}`);
    expect({ code, err }).toEqual({
      code: 1,
      err: expect.stringContaining(`its platform is ${FOREIGN}, but no host`),
    });
  });

  it("refuse a registry's image for another processor, also from docker stack deploy", async () => {
    const registry = registryOf(bed, 5000);
    await registry.start();
    const image = `${registry.address}/foreign:1`;
    await importForeign(1, image);
    ok(await bed.docker(1, 'push', image));
    const digest = ok(await bed.docker(1, 'inspect', '-f', '{{index .RepoDigests 0}}', image));
    ok(await bed.docker(1, 'rmi', image));
    const { code, err } = await deploy(1, 'pulled', `image: "${image}"`, '--timeout', '5s');
    expect.soft({ code, err }).toEqual({ code: 1, err: expect.stringContaining(REFUSAL) });
    const stack = await dockerAt(bed.host(1), ['stack', 'deploy', '-c', join(cwd, 'compose.yaml'), 'swarm']);
    expect.soft(stack).toMatchObject({ code: 1, stderr: expect.stringContaining(REFUSAL) });
    expect((await deploy(1, 'pinned', `image: "${digest}"`, '--timeout', '5s')).err).toContain(REFUSAL);
  });

  it('replace no container when platforms are stored beside a host of 0.2', async () => {
    await bed.stopAgent(1);
    await startReleasedAgent(bed, 1);
    await untilAllAlive(bed);
    await serve(2, 'stored by 0.2');
    const before = await containers();
    const again = await shoal(['deploy', '--build', 'site'], {
      socket: bed.host(2).shoalSocket,
      cwd,
      env: envOf(2),
    });
    expect(again.out, again.err).toMatch(/site_page +unchanged/);
    expect(await containers()).toEqual(before);
    await serve(1, 'stored with platforms');
  });
});
