// Which images a deploy sends. Host 1 stands for a laptop, which deploys through host 2.

import { appendFileSync, mkdtempSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { shoal } from '../../cli/run.ts';
import { type Bed, ok, until } from '../../hosts/bed.ts';
import { running } from '../../hosts/containers.ts';
import { WEB_IMAGE } from '../../hosts/images.ts';
import { registryAvailable, registryOf, writeLogin } from '../../hosts/registry.ts';
import { cli, HEAL_MS, mesh } from '../../hosts/scenario.ts';

const ready = await registryAvailable();
if (!ready.ok) console.warn(`left out: sent images on real hosts, because ${ready.why}`);
const SERVICE = { build: '.', stop_grace_period: '0s', deploy: { mode: 'global' } };

let bed: Bed;
let cwd: string;

async function deploy(stack: string, services: object): Promise<string> {
  writeFileSync(join(cwd, 'compose.yaml'), JSON.stringify({ services }));
  const DOCKER_HOST = `unix://${bed.host(1).dockerSocket}`;
  const env = {
    PATH: process.env.PATH ?? '',
    DOCKER_CONFIG: `${cwd}-config`,
    DOCKER_HOST,
    DOCKER_BUILDKIT: '0',
  };
  const { code, err } = await shoal(['deploy', stack], { socket: bed.host(2).shoalSocket, cwd, env });
  expect(code, err).toBe(0);
  return err;
}

describe.skipIf(!ready.ok)('a deploy', () => {
  beforeAll(async () => {
    bed = await mesh('sent', 3, { classicStore: [1, 3] });
    cwd = mkdtempSync(join(bed.host(1).dir, 'site-'));
    writeFileSync(join(cwd, 'Dockerfile'), `FROM ${WEB_IMAGE}\nCOPY Dockerfile /\n`);
  });
  afterAll(() => bed?.down());

  it('builds and sends equal builds once, and all their names can be pruned', async () => {
    const services = { a: SERVICE, b: SERVICE, c: SERVICE };
    // Host 2 has the base image only in compressed form, so it needs the laptop's form of it once.
    expect(await deploy('same', services)).not.toMatch(/^sending same-[bc]/m);
    appendFileSync(join(cwd, 'Dockerfile'), '# changed\n');
    const err = await deploy('same', services);
    expect(err.match(/^Successfully built /gm), err).toHaveLength(1);
    expect(err.match(/^sending .*/gm), err).toEqual([expect.stringContaining('(1 of 2 layers)')]);
    const namesOn = async (host: number) =>
      ok(await bed.docker(host, 'images', '--format', '{{.Repository}}')).match(/^same-.*/gm) ?? [];
    for (const host of [2, 3])
      expect(new Set(await namesOn(host))).toEqual(new Set(['same-a', 'same-b', 'same-c']));
    expect(await cli(bed.host(2), 'rm', '--stack', 'same')).toMatchObject({ code: 0 });
    await until('no such image is left', HEAL_MS, async () => {
      await cli(bed.host(2), 'image', 'prune');
      return [...(await namesOn(2)), ...(await namesOn(3))].length === 0;
    });
  });

  it('sends an image that only the laptop may pull', async () => {
    const registry = registryOf(bed, 5002, { asksLogin: true });
    await registry.start();
    await registry.push(1, 'app', 'private');
    writeLogin(`${cwd}-config`, registry.address);
    expect(await deploy('closed', { web: { ...SERVICE, image: `${registry.address}/app` } })).toContain(
      'was not built',
    );
    expect(await running(bed, 'closed_web')).toHaveLength(3);
  });
});
