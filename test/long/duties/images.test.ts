// Automatic updates on real hosts, from a real registry that asks for a login.
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { AutoUpdateInfo } from '../../../protocol/base/contract/auto-update.ts';
import { shoal } from '../../cli/run.ts';
import { type Bed, until, WEB_IMAGE } from '../../hosts/bed.ts';
import { running } from '../../hosts/containers.ts';
import { type Registry, registryAvailable, registryOf } from '../../hosts/registry.ts';
import * as scene from '../../hosts/scenario.ts';
import { problemsAt } from '../deploy/answers.ts';

const ready = await registryAvailable();
if (!ready.ok) console.warn(`left out: automatic updates, because ${ready.why}`);

const UPDATE_MS = 120_000;
const WAIT = { timeout: UPDATE_MS, interval: 1_000 };

/** Each migration that ends writes its release into a file in `folder`, which all hosts of a bed see. */
const compose = (image: string, folder: string): string => `
services:
  migrate:
    image: ${image}
    volumes: ["${folder}:/log"]
    restart: "no"
    entrypoint: [sh, -c, "sleep 2; echo migrated $$(cat /www/index.html) >>/log/order"]
    x-shoal: {update: {with_volumes: true}}
  app:
    image: ${image}
    stop_grace_period: 1s
    healthcheck: {test: "! grep -q broken /www/index.html", interval: 1s, retries: 2}
    depends_on: {migrate: {condition: service_completed_successfully}}
    deploy: {replicas: 2, update_config: {monitor: 2s}}
    x-shoal: {update: {every: 2s, min_age: 3s}}
`;

describe.skipIf(!ready.ok)('services that follow their tag', { timeout: 3 * UPDATE_MS }, () => {
  let bed: Bed;
  let registry: Registry;
  /** a host that is up */
  let at = 1;

  const cli = (...words: string[]) => scene.cli(bed.host(at), ...words);
  const info = async (): Promise<AutoUpdateInfo> =>
    JSON.parse((await cli('image', 'updates', '--json')).out).data[0];
  const migrations = (): string[] =>
    readFileSync(join(bed.host(1).dir, 'order'), 'utf8')
      .trim()
      .split('\n');
  const pages = async (): Promise<string> => {
    const read = (await running(bed, 'shop_app')).map(({ host, id }) =>
      bed.docker(host, 'exec', id, 'cat', '/www/index.html'),
    );
    return (await Promise.all(read)).map(({ stdout }) => stdout.trim()).join();
  };
  const untilServes = async (page: string): Promise<void> => {
    const served = async () => {
      const services = await scene.servicesAt(bed.host(at));
      return services.every(({ update }) => update === null) && pages();
    };
    await expect.poll(served, WAIT).toBe(`${page},${page}`);
  };
  /** Expects that three more checks replace no task. */
  const expectRest = async (): Promise<void> => {
    const before = scene.idsOf(await running(bed, 'shop_app'));
    const checks = new Set<string | null>();
    await until('three more checks', UPDATE_MS, async () => checks.add((await info()).checkedAt).size > 3);
    expect(scene.idsOf(await running(bed, 'shop_app'))).toEqual(before);
    expect((await info()).state).toBe('refused');
  };

  beforeAll(async () => {
    bed = await scene.mesh('auto-updates', 2);
    registry = registryOf(bed, 5000, { asksLogin: true });
    await registry.start();
    await registry.push(1, 'shop', 'one');
    const words = ['login', registry.address, '--username', 'someone', '--password-stdin'];
    const stdin = Readable.from([Buffer.from('pass\n')]);
    expect(await shoal(words, { socket: bed.host(1).shoalSocket, stdin })).toMatchObject({ code: 0 });
    await scene.deploy(bed, 1, 'shop', compose(`${registry.address}/shop`, bed.host(1).dir));
  }, 2 * UPDATE_MS);

  afterAll(() => bed?.down());

  it('are refused if no registry has their image', async () => {
    const file = join(bed.host(1).dir, 'local.yml');
    writeFileSync(file, compose(WEB_IMAGE, bed.host(1).dir));
    expect(await cli('deploy', '-f', file, 'local')).toMatchObject({
      code: expect.toSatisfy((code) => code !== 0),
      err: expect.stringContaining(WEB_IMAGE),
    });
  });

  it('get a new image after its migration', async () => {
    await registry.push(1, 'shop', 'two');
    await expect.poll(pages, WAIT).toContain('two');
    expect(migrations()).toEqual(['migrated one', 'migrated two']);
    await untilServes('two');
    await expect.poll(info, WAIT).toMatchObject({ services: ['shop_app', 'shop_migrate'], state: 'current' });
  });

  it('go back from a broken image, tell so, and do not try it again', async () => {
    await registry.push(1, 'shop', 'broken');
    await until('the image is refused', UPDATE_MS, async () => (await info()).state === 'refused');
    await untilServes('two');
    expect(await problemsAt(bed.host(at))).toContainEqual(expect.objectContaining({ kind: 'rolled-back' }));
    await expectRest();
    expect(migrations()).toEqual(['migrated one', 'migrated two', 'migrated broken']);
  });

  it('are updated by another host when the one that asks dies', async () => {
    // The migration's folder would tie it to one host.
    expect(await cli('rm', 'shop_migrate')).toMatchObject({ code: 0 });
    const { checkedBy } = await info();
    at = checkedBy === bed.host(1).name ? 2 : 1;
    await bed.kill(3 - at);
    await registry.push(at, 'shop', 'three');
    await untilServes('three');
    expect((await info()).checkedBy).toBe(bed.host(at).name);
  });
});
