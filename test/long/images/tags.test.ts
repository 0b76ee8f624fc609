// A deploy runs the release that its tags mean now on every host, or changes nothing: with a real registry
// that is slow, refuses or stays silent. Host 1 has the containerd image store, and host 2 the classic one.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import type { DeployResult } from '../../../protocol/base/contract/results.ts';
import { type Ran, shoal as runCommand } from '../../cli/run.ts';
import { type Bed, ok, until, WEB_IMAGE } from '../../hosts/bed.ts';
import { compose, composeAvailable } from '../../hosts/compose.ts';
import { running } from '../../hosts/containers.ts';
import { dockerAt } from '../../hosts/docker-cli.ts';
import { tell } from '../../hosts/mesh.ts';
import { type Registry, registryAvailable, registryOf } from '../../hosts/registry.ts';
import { type Relay, relayOf } from '../../hosts/registry-relay.ts';
import { restore } from '../../hosts/restore.ts';
import * as scene from '../../hosts/scenario.ts';

const ready = await registryAvailable();
if (!ready.ok) console.warn(`left out: images of a registry, because ${ready.why}`);
const hasCompose = ready.ok && (await composeAvailable()).ok;

const resultsOf = (out: string): string[] => JSON.parse(out).data.map(({ result }: DeployResult) => result);

function expectRegistryFailure({ code, out }: Ran): void {
  expect([code, JSON.parse(out).error?.code]).toEqual([1, 'REGISTRY_FAILED']);
}

let bed: Bed;
let registry: Registry;

beforeAll(async () => {
  if (!ready.ok) return;
  bed = await scene.mesh('e2e-tags', 2, { classicStore: [2] });
  registry = registryOf(bed, 5000);
  await registry.start();
});

afterAll(() => bed?.down());

describe.skipIf(!ready.ok)('images of a registry', () => {
  const SERVICE = 'site_app';
  const stackOf = (image: string, more = ''): string =>
    `services: {app: {image: "${image}", ${more}deploy: {replicas: 2}}}`;
  const deploy = async (name: string, more?: string): Promise<string[]> =>
    resultsOf(await scene.deploy(bed, 1, 'site', stackOf(`${registry.address}/${name}`, more), '--json'));
  const service = async () => (await scene.servicesAt(bed.host(2))).find(({ name }) => name === SERVICE);
  const idsNow = async (): Promise<string[]> => (await running(bed, SERVICE)).map(({ id }) => id).toSorted();
  const pages = async (): Promise<string[]> => {
    const all = await running(bed, SERVICE);
    const read = ({ host, id }: (typeof all)[number]) =>
      bed.docker(host, 'exec', id, 'cat', '/www/index.html');
    return (await Promise.all(all.map(read))).map(({ stdout }) => stdout.trim());
  };
  const untilServes = (page: string, replicas = 2) =>
    until(`${replicas} tasks serve ${page}`, scene.HEAL_MS, async () => {
      const found = await pages();
      return found.length === replicas && found.every((one) => one === page);
    });

  beforeEach(() => restore(bed));

  it('replace every task after their tag has moved, and none otherwise', async () => {
    await registry.push(1, 'moving', 'release-1');
    await deploy('moving');
    await untilServes('release-1');
    expect(await service()).toMatchObject({
      image: `${registry.address}/moving:latest`,
      digest: expect.stringMatching(/^sha256:[0-9a-f]{64}$/),
    });
    const before = await idsNow();
    expect(await deploy('moving')).toEqual(['unchanged']);
    expect(await idsNow()).toEqual(before);
    await registry.push(2, 'moving', 'release-2');
    // The tag may mean another image by now, which makes no difference.
    await tell(bed.host(2), 'scale', `${SERVICE}=4`);
    await untilServes('release-1', 4);
    expect(await deploy('moving')).toEqual(['updated']);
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

  it('are pulled by every host after one `shoal login`', async () => {
    const closed = registryOf(bed, 5002, { asksLogin: true });
    await closed.start();
    await closed.push(1, 'app', 'for all');
    const login = (password: string): Promise<Ran> => {
      const words = ['login', closed.address, '--username', 'someone', '--password-stdin'];
      const stdin = Readable.from([Buffer.from(`${password}\n`)]);
      return runCommand(words, { socket: bed.host(1).shoalSocket, stdin });
    };
    const refused = await login('wrong');
    expect(refused).toMatchObject({ code: 1, err: expect.stringContaining(closed.address) });
    expect(await login('pass')).toMatchObject({ code: 0 });
    const stack = `services: {app: {image: "${closed.address}/app", deploy: {mode: global}}}`;
    await scene.deploy(bed, 2, 'site', stack);
    await untilServes('for all');
  });
});

describe.skipIf(!ready.ok)('lookups of tags', () => {
  const NAMES = ['a', 'b', 'c'];
  let relay: Relay;
  let file: string;

  const shoal = (...args: string[]) => scene.cli(bed.host(1), ...args);
  const deploy = (...flags: string[]) => shoal('deploy', '-d', '--json', '-f', file, ...flags, 'shop');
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
    await restore(bed);
    file = join(bed.host(1).dir, 'shop.yml');
    relay = relayOf(bed, registry, 5010);
    await relay.start();
    await pushAll('1');
    write();
    expect(await shoal('deploy', '-f', file, 'shop')).toMatchObject({ code: 0 });
  });

  beforeEach(() => {
    relay.behave({});
    write();
  });

  it('find every new release at a slow registry', async () => {
    await pushAll('2');
    relay.behave({ delayMs: 300 });
    const { code, out } = await shoal('deploy', '--json', '-f', file, 'shop');
    expect([code, resultsOf(out)]).toEqual([0, Array(3).fill('updated')]);
  });

  it('cost no pull while the tags have not moved', async () => {
    const before = relay.pulls();
    expect(before).toBeGreaterThan(0);
    for (const delayMs of [0, 2_500]) {
      relay.behave({ delayMs });
      expect(resultsOf((await deploy()).out)).toEqual(Array(3).fill('unchanged'));
    }
    expect(relay.pulls()).toBe(before);
  });

  it.each([{ status: 429 }, { status: 403 }, { isSilent: true }])(
    'store nothing after %j',
    async (behaviour) => {
      const before = await stored();
      write({ environment: { A: 'b' } }, { fresh: { image: WEB_IMAGE } });
      relay.behave(behaviour);
      const update = shoal('update', '--json', 'shop_a', '--image', `${relay.address}/a`);
      for (const ran of await Promise.all([deploy(), deploy('--dry-run'), update]))
        expectRegistryFailure(ran);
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
    expect(ran).toMatchObject({ code: 1, err: expect.stringMatching(/a:typo/) });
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
      expect(ran).toMatchObject({ code: 1, stderr: expect.stringContaining(relay.address) });
    expect(await stored()).toEqual(before);
    relay.behave({});
    const pulls = relay.pulls();
    ok(await update('c'));
    expect(relay.pulls()).toBe(pulls);
    ok(await update('c:2', '--no-resolve-image'));
  });

  it.skipIf(!hasCompose)('leave a Compose project running while its registry refuses', async () => {
    // Only h1 has the image by its tag, since Compose has pulled it there.
    const a = { image: `${relay.address}/a`, deploy: { placement: { constraints: ['node.hostname==h1'] } } };
    writeFileSync(file, JSON.stringify({ name: 'old', services: { a } }));
    await compose(bed, 1, bed.host(1).dir, '-f', file, 'up', '--detach');
    const replace = (...flags: string[]) => shoal('deploy', '-f', file, '--replace-compose', ...flags);
    relay.behave({ status: 429 });
    expectRegistryFailure(await replace('--json'));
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
    writeFileSync(
      file,
      JSON.stringify({ services: { b: { image: `${address}/b`, deploy: { replicas: 0 } } } }),
    );
    expect(await shoal('deploy', '-d', '-f', file, 'tls')).toMatchObject({ code: 0, err: '' });
    expect((await stored()).find(({ name }) => name === 'tls_b')?.digest).toMatch(/^sha256:/);
  });

  it('do not stop an image that was loaded', async () => {
    const image = `${relay.address}/loaded`;
    for (const { index } of bed.hosts()) ok(await bed.docker(index, 'tag', WEB_IMAGE, image));
    writeFileSync(file, JSON.stringify({ services: { x: { image }, y: { image: WEB_IMAGE } } }));
    for (const behaviour of [{}, { isSilent: true }]) {
      relay.behave(behaviour);
      expect(await shoal('deploy', '-d', '-f', file, 'own')).toMatchObject({ code: 0, err: '' });
    }
  });

  it('store nothing while the registry is down', async () => {
    write({ image: `${registry.address}/a` });
    expect(await deploy()).toMatchObject({ code: 0 });
    const digests = async () => (await stored()).map(({ digest }) => digest);
    const before = await digests();
    await registry.push(1, 'a', 'third');
    await registry.stop();
    expectRegistryFailure(await deploy());
    expect(await digests()).toEqual(before);
  });
});
