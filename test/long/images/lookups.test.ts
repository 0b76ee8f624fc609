// A deploy runs the release that its tags mean now, or changes nothing: a real registry that is slow, refuses or stays silent.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { type Bed, ok, until, WEB_IMAGE } from '../../hosts/bed.ts';
import { compose, composeAvailable } from '../../hosts/compose.ts';
import { dockerAt } from '../../hosts/docker-cli.ts';
import { type Registry, registryAvailable, registryOf } from '../../hosts/registry.ts';
import { type Relay, relayOf } from '../../hosts/registry-relay.ts';
import * as scene from '../../hosts/scenario.ts';

const ready = await registryAvailable();
if (!ready.ok) console.warn(`left out: lookups of tags, because ${ready.why}`);
const hasCompose = ready.ok && (await composeAvailable()).ok;

const NAMES = ['a', 'b', 'c'];
const WAYS_OUT = /nothing was changed: .*`--pull missing`.*`pull_policy: missing`/;

describe.skipIf(!ready.ok)('lookups of tags', () => {
  let bed: Bed;
  let registry: Registry;
  let relay: Relay;
  let file: string;

  const shoal = (...args: string[]) => scene.cli(bed.host(1), ...args);
  const deploy = (...flags: string[]) => shoal('deploy', '-d', '-f', file, ...flags, 'shop');
  const stored = async () =>
    (await scene.servicesAt(bed.host(1))).map(({ name, digest, version }) => ({ name, digest, version }));
  const pushAll = (page: string) => Promise.all(NAMES.map((name) => registry.push(1, name, page + name)));
  function write(more: object = {}, others: object = {}): void {
    const services = NAMES.map((name) => [name, { image: `${relay.address}/${name}`, ...more }]);
    writeFileSync(
      file,
      JSON.stringify({ version: '3.8', services: { ...Object.fromEntries(services), ...others } }),
    );
  }

  beforeAll(async () => {
    bed = await scene.mesh('lookups', 1);
    file = join(bed.host(1).dir, 'shop.yml');
    registry = registryOf(bed, 5000);
    relay = relayOf(bed, registry, 5010);
    await Promise.all([registry.start(), relay.start()]);
    await pushAll('1');
    write();
    expect(await shoal('deploy', '-f', file, 'shop')).toMatchObject({ code: 0 });
  });

  beforeEach(() => {
    relay.behave({});
    write();
  });

  afterAll(() => bed?.down());

  it('find every new release at a slow registry', async () => {
    await pushAll('2');
    relay.behave({ delayMs: 300 });
    const { code, out } = await shoal('deploy', '-f', file, 'shop');
    expect([code, out.match(/shop_\w +updated/g)?.length]).toEqual([0, 3]);
  });

  it('cost no pull while the tags have not moved', async () => {
    const before = relay.pulls();
    expect(before).toBeGreaterThan(0);
    for (const delayMs of [0, 2_500]) {
      relay.behave({ delayMs });
      expect((await deploy()).out.match(/unchanged/g)).toHaveLength(3);
    }
    expect(relay.pulls()).toBe(before);
  });

  it.each([{ status: 429 }, { status: 403 }, { isSilent: true }])(
    'store nothing after %j',
    async (behaviour) => {
      const before = await stored();
      write({ environment: { A: 'b' } }, { fresh: { image: WEB_IMAGE } });
      relay.behave(behaviour);
      const update = shoal('update', 'shop_a', '--image', `${relay.address}/a`);
      for (const ran of await Promise.all([deploy(), deploy('--dry-run'), update]))
        expect(ran).toMatchObject({ code: 1, err: expect.stringMatching(WAYS_OUT) });
      expect(await stored()).toEqual(before);
      write();
      expect(await deploy('--pull', 'missing')).toMatchObject({ code: 0, err: '' });
      const kept = await shoal(
        'update',
        '-d',
        'shop_a',
        '--image',
        `${relay.address}/a`,
        '--pull',
        'missing',
      );
      expect(kept).toMatchObject({ code: 0 });
      expect(await stored()).toEqual(before);
      relay.behave({});
      expect(await deploy()).toMatchObject({ code: 0 });
    },
  );

  it('refuse a tag that the registry does not have', async () => {
    const before = await stored();
    const ran = await shoal('update', 'shop_a', '--image', `${relay.address}/a:typo`);
    expect(ran).toMatchObject({ code: 1, err: expect.stringMatching(/a:typo.*manifest unknown/) });
    expect(await stored()).toEqual(before);
  });

  it("fail an update by Docker's client that asked for them", async () => {
    const before = await stored();
    const update = (image: string, ...flags: string[]) =>
      dockerAt(bed.host(1), [
        'service',
        'update',
        '-d',
        ...flags,
        '--image',
        `${relay.address}/${image}`,
        'shop_c',
      ]);
    relay.behave({ status: 429 });
    const stack = await dockerAt(bed.host(1), ['stack', 'deploy', '-c', file, 'shop']);
    for (const ran of [stack, await update('c'), await update('c:2')])
      expect(ran).toMatchObject({ code: 1, stderr: expect.stringContaining('nothing was changed') });
    expect(await stored()).toEqual(before);
    relay.behave({});
    const pulls = relay.pulls();
    ok(await update('c'));
    expect(relay.pulls()).toBe(pulls);
    ok(await update('c:2', '--no-resolve-image'));
  });

  it.skipIf(!hasCompose)('leave a Compose project running while its registry refuses', async () => {
    writeFileSync(file, JSON.stringify({ name: 'old', services: { a: { image: `${relay.address}/a` } } }));
    await compose(bed, 1, bed.host(1).dir, '-f', file, 'up', '--detach');
    const replace = (...flags: string[]) => shoal('deploy', '-f', file, '--replace-compose', ...flags);
    relay.behave({ status: 429 });
    expect(await replace()).toMatchObject({ code: 1, err: expect.stringMatching(WAYS_OUT) });
    expect(ok(await bed.docker(1, 'ps', '--format', '{{.Names}}'))).toMatch(/^old[-_]a[-_]1$/m);
    expect(await replace('--pull', 'missing')).toMatchObject({ code: 0 });
  });

  it("trust the CA of the engine's certs.d", async () => {
    const { address: ip, dir } = bed.host(1);
    const address = `${ip}:5443`;
    const script = `cd ${dir} && mkdir -p /etc/docker && mount -t tmpfs tmpfs /etc/docker &&
      openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=test -addext subjectAltName=IP:${ip} -keyout key -out crt &&
      mkdir -p /etc/docker/certs.d/${address} && cp crt /etc/docker/certs.d/${address}/ca.crt &&
      export REGISTRY_HTTP_ADDR=${address} REGISTRY_HTTP_TLS_CERTIFICATE=crt REGISTRY_HTTP_TLS_KEY=key &&
      { docker-registry serve ../registry-5000/registry.json >>/run/registry.log 2>&1 </dev/null & }`;
    ok(await bed.exec(1, ['sh', '-c', script]));
    const listens = async () => (await bed.exec(1, ['busybox', 'nc', '-w', '2', ip, '5443'])).code === 0;
    await until('the registry listens', scene.HEAL_MS, listens);
    writeFileSync(file, JSON.stringify({ services: { b: { image: `${address}/b` } } }));
    expect(await shoal('deploy', '-d', '-f', file, 'tls')).toMatchObject({ code: 0, err: '' });
    expect((await stored()).find(({ name }) => name === 'tls_b')?.digest).toMatch(/^sha256:/);
  });

  it('do not stop an image that was loaded', async () => {
    const image = `${relay.address}/loaded`;
    ok(await bed.docker(1, 'tag', WEB_IMAGE, image));
    writeFileSync(file, JSON.stringify({ services: { x: { image }, y: { image: WEB_IMAGE } } }));
    for (const behaviour of [{}, { isSilent: true }]) {
      relay.behave(behaviour);
      expect(await shoal('deploy', '-d', '-f', file, 'own')).toMatchObject({ code: 0, err: '' });
    }
  });
});
