// A tag that moves, with real registries and engines: every host runs the release that was deployed, and no other.

import { join } from 'node:path';
import { Readable } from 'node:stream';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { type Ran, shoal } from '../../cli/run.ts';
import { type Bed, ok, until } from '../../hosts/bed.ts';
import { running } from '../../hosts/containers.ts';
import { type Registry, registryAvailable, registryOf, writeLogin } from '../../hosts/registry.ts';
import { restore } from '../../hosts/restore.ts';
import * as scene from '../../hosts/scenario.ts';

const ready = await registryAvailable();
if (!ready.ok) console.warn(`left out: images of a registry, because ${ready.why}`);

const STACK = 'shop';
const SERVICE = 'shop_app';

describe.skipIf(!ready.ok)('images of a registry', () => {
  let bed: Bed;
  let registry: Registry;

  const compose = (image: string, more = ''): string =>
    `services: {app: {image: "${registry.address}/${image}", ${more}deploy: {replicas: 4}}}`;
  const deploy = (image: string, more?: string) => scene.deploy(bed, 1, STACK, compose(image, more));
  const service = async () => (await scene.servicesAt(bed.host(2))).find(({ name }) => name === SERVICE);
  const idsNow = async (): Promise<string[]> => (await running(bed, SERVICE)).map(({ id }) => id).toSorted();
  const pages = async (): Promise<string[]> => {
    const all = await running(bed, SERVICE);
    const read = ({ host, id }: (typeof all)[number]) =>
      bed.docker(host, 'exec', id, 'cat', '/www/index.html');
    return (await Promise.all(all.map(read))).map(({ stdout }) => stdout.trim());
  };
  const untilServes = (page: string, replicas = 4) =>
    until(`${replicas} tasks serve ${page}`, scene.HEAL_MS, async () => {
      const found = await pages();
      return found.length === replicas && found.every((one) => one === page);
    });

  beforeAll(async () => {
    bed = await scene.mesh('e2e-tags', 2, { oldDocker: [1], classicStore: [2] });
    registry = registryOf(bed, 5000);
  });

  beforeEach(async () => {
    await restore(bed);
    await registry.start();
  });

  afterAll(() => bed?.down());

  it('replace every task after their tag has moved, and none otherwise', async () => {
    await registry.push(1, 'moving', 'release-1');
    await deploy('moving');
    await untilServes('release-1');
    const before = await idsNow();
    expect(await deploy('moving')).toContain('unchanged');
    expect(await idsNow()).toEqual(before);
    await registry.push(2, 'moving', 'release-2');
    // The tag may mean another image by now, which makes no difference.
    ok(await bed.shoal(2, 'scale', `${SERVICE}=6`));
    await untilServes('release-1', 6);
    expect(await deploy('moving')).toContain('updated');
    await untilServes('release-2');
  });

  it('are shown by their tag to people, and with the digest to programs', async () => {
    await registry.push(1, 'shown', 'release-1');
    await deploy('shown');
    const { out } = await scene.cli(bed.host(2), 'ps');
    expect(out).toContain(`${registry.address}/shown:latest`);
    expect(out).not.toContain('sha256');
    expect(await service()).toMatchObject({
      image: `${registry.address}/shown:latest`,
      digest: expect.stringMatching(/^sha256:[0-9a-f]{64}$/),
    });
  });

  it('are not deployed while their registry is down', async () => {
    await registry.push(1, 'kept', 'release-1');
    await deploy('kept');
    const before = await idsNow();
    await registry.push(1, 'kept', 'release-2');
    await registry.stop();
    const file = join(bed.host(1).dir, `${STACK}.yml`);
    const { code, err } = await scene.cli(bed.host(1), 'deploy', '-f', file, STACK);
    expect(code).toBe(1);
    expect(err).toMatch(/nothing was changed: .*\/kept:latest of shop_app .*refused/);
    expect(await idsNow()).toEqual(before);
    await registry.start();
    await deploy('kept');
    await untilServes('release-2');
  });

  it('get the digest of what runs if a service has only a tag, and no task is replaced', async () => {
    await registry.push(1, 'plain', 'release-1');
    ok(await bed.docker(2, 'pull', `${registry.address}/plain`));
    await deploy('plain', 'pull_policy: never, ');
    expect((await service())?.digest).toBeNull();
    const before = await idsNow();
    await deploy('plain');
    await until('it has a digest', scene.HEAL_MS, async () => (await service())?.digest);
    expect(await idsNow()).toEqual(before);
  });

  it('need a login where the registry asks for one, which is named if it is missing', async () => {
    const closed = registryOf(bed, 5001, { asksLogin: true });
    await closed.start();
    await closed.push(1, 'app', 'private');
    const file = join(bed.host(2).dir, 'closed.yml');
    const text = `services: {app: {image: "${closed.address}/app", deploy: {mode: global}}}`;
    await scene.deploy(bed, 2, STACK, text, '-d');
    ok(await bed.exec(2, ['cp', join(bed.host(2).dir, `${STACK}.yml`), file]));
    const { err } = await scene.cli(bed.host(2), 'deploy', '-d', '-f', file, STACK);
    expect(err).toMatch(/no login for 127\.0\.0\.1:5001/);
    const DOCKER_CONFIG = join(bed.host(1).dir, 'login');
    writeLogin(DOCKER_CONFIG, closed.address);
    for (const { index } of bed.hosts()) {
      await bed.stopAgent(index);
      await bed.startAgent(index, { env: { DOCKER_CONFIG } });
    }
    await scene.untilAllAlive(bed);
    await scene.deploy(bed, 2, STACK, text);
    await untilServes('private', 2);
  });

  it('are pulled by every host after one `shoal login`', async () => {
    const closed = registryOf(bed, 5002, { asksLogin: true });
    await closed.start();
    await closed.push(1, 'app', 'for all');
    const login = (password: string): Promise<Ran> => {
      const words = ['login', closed.address, '--username', 'someone', '--password-stdin'];
      const stdin = Readable.from([Buffer.from(`${password}\n`)]);
      return shoal(words, { socket: bed.host(1).shoalSocket, stdin });
    };
    const refused = await login('wrong');
    expect(refused).toMatchObject({ code: 1, err: expect.stringContaining(closed.address) });
    expect(await login('pass')).toMatchObject({ code: 0 });
    await scene.deploy(
      bed,
      2,
      STACK,
      `services: {app: {image: "${closed.address}/app", deploy: {mode: global}}}`,
    );
    await untilServes('for all', 2);
  });
});
