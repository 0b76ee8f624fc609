// A store keeps its rows in its image's VOLUME, beside a file of the image. The tests are the steps of one
// story, in order (rules D18, D19).

import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type Bed, BUSYBOX_IMAGE, ok, until } from '../../hosts/bed.ts';
import { running } from '../../hosts/containers.ts';
import { tell } from '../../hosts/mesh.ts';
import * as scene from '../../hosts/scenario.ts';
import { available } from '../../hosts/setup.ts';
import { problemsAt, volumesAt } from '../data/answers.ts';

const ready = available();
if (!ready.ok) console.warn(`left out: written anonymous volumes, because ${ready.why}`);

const dockerfile = (version: number): string => `FROM ${BUSYBOX_IMAGE}
RUN mkdir /store && echo ${version} > /store/settings
VOLUME /store /untouched
`;

const stack = (image: number, level: number, volumes = '[]'): string => `services:
  store: {image: 'store:${image}', command: [sleep, '9999'], stop_grace_period: 0s, environment: {LEVEL: ${level}}, volumes: ${volumes}}
  idle: {image: 'store:1', command: [sleep, '9999'], stop_grace_period: 0s, deploy: {replicas: 2}}
`;

const STEP_MS = 90_000;
const POLL = { timeout: STEP_MS, interval: 500 };

let bed: Bed;

async function deploy(compose: string) {
  const file = join(bed.host(1).dir, 's.yml');
  writeFileSync(file, compose);
  return scene.cli(bed.host(1), 'deploy', '-f', file, 's');
}

const store = () =>
  until('the store runs', STEP_MS, async () => {
    const [one, ...more] = await running(bed, 's_store').catch(() => []);
    return more.length === 0 ? one : undefined;
  });

async function inStore(script: string): Promise<string> {
  const { host, id } = await store();
  return ok(await bed.docker(host, 'exec', id, 'sh', '-c', script));
}

describe.skipIf(!ready.ok)('a written anonymous volume', () => {
  beforeAll(async () => {
    bed = await scene.mesh('written', 2);
    for (const version of [1, 2]) {
      const folder = join(bed.host(1).dir, `store${version}`);
      mkdirSync(folder);
      writeFileSync(join(folder, 'Dockerfile'), dockerfile(version));
      for (const host of [1, 2]) ok(await bed.docker(host, 'build', '-t', `store:${version}`, folder));
    }
  });
  afterAll(() => bed?.down());

  it('outlives a changed variable, and a new image once `data` has decided', async () => {
    expect(await deploy(stack(1, 1))).toMatchObject({ code: 0 });
    await inStore('echo first > /store/rows');
    const written = async () =>
      (await volumesAt(bed.host(1))).flatMap(({ unnamed }) =>
        unnamed?.isDatabase ? `${unnamed.task} ${unnamed.path}` : [],
      );
    await expect.poll(written, POLL).toEqual(['s_store.1 /store']);
    expect(await deploy(stack(1, 2))).toMatchObject({ code: 0 });
    expect(await inStore('echo $LEVEL $(cat /store/rows)')).toBe('2 first');
    expect((await deploy(stack(2, 2))).code).not.toBe(0);
    const mount = '[{type: volume, target: /store, x-shoal: {data: true}}]';
    expect(await deploy(stack(2, 3, mount))).toMatchObject({ code: 0 });
    expect(await inStore('echo $LEVEL $(cat /store/rows)')).toBe('3 first');
  });

  it('moves with `--with-data`', async () => {
    const { host } = await store();
    await tell(bed.host(1), 'host', 'drain', `h${host}`, '--with-data');
    await expect.poll(async () => (await store()).host, POLL).toBe(3 - host);
    expect(await inStore('cat /store/rows')).toBe('first');
    await tell(bed.host(1), 'host', 'activate', `h${host}`);
  });

  it('waits for its lost host, while tasks with untouched volumes start elsewhere', async () => {
    await inStore('echo second > /store/rows');
    const { host } = await store();
    await bed.kill(host);
    await expect.poll(() => problemsAt(bed.host(3 - host), 'waits-for-data'), POLL).toHaveLength(1);
    await expect.poll(() => running(bed, 's_idle'), POLL).toHaveLength(2);
    expect(await running(bed, 's_store')).toEqual([]);
    await bed.raise(host);
    expect(await inStore('cat /store/rows')).toBe('second');
  });
});
