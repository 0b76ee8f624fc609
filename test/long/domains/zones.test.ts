// Public DNS on real hosts, with Debian's BIND and pebble.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type Bed, ok, until } from '../../hosts/bed.ts';
import { tell } from '../../hosts/mesh.ts';
import { type Authority, startAuthority } from '../../hosts/public/authority.ts';
import { BIND_TOOLS, type Bind, startBind } from '../../hosts/public/bind.ts';
import { askOutside, outsideOf } from '../../hosts/public/dns.ts';
import { addZone, failuresDuring, untilNamed } from '../../hosts/public/first-address.ts';
import { CADDY_IMAGE, prepareCaddyImage } from '../../hosts/public/images.ts';
import { visit } from '../../hosts/public/visitor.ts';
import { ready, untilReady } from '../../hosts/public/world.ts';
import { api, cli, HEAL_MS, live, measured, mesh } from '../../hosts/scenario.ts';
import { setUp } from '../../hosts/setup.ts';

const installed = ready.ok ? await setUp(console.warn, BIND_TOOLS) : ready;
const NAME = 'shop.z.test';
const FOREIGN = [
  '@ MX 10 mail',
  '@ TXT "v=spf1 -all"',
  'mail A 10.255.0.1',
  'old A 127.0.0.9',
  '*.lan A 127.0.0.8',
];
const shop = (domains: string): string =>
  `services:\n  web: { image: shoal/web:test, deploy: { mode: global, labels: { shoal.host: "${domains}" } } }\n`;

describe.skipIf(!installed.ok)('a zone', () => {
  let [bed, bind, authority, before] = [] as unknown as [Bed, Bind, Authority, string[]];
  const shoal = (...args: string[]) => tell(live(bed)[0]!, ...args);
  const zone = async () => (await api(live(bed)[0]!).call('GET /zones', {})).data[0]!;
  const steps = (): string[] => authority.done.splice(0).map(({ step }) => step);
  beforeAll(async () => {
    bed = await mesh('e2e-zones', 3);
    bind = await startBind(bed.host(1).dir, outsideOf(bed), 53, 'z.test', FOREIGN);
    before = await bind.transfer();
    authority = await startAuthority(bed);
    await Promise.all([askOutside(bed), prepareCaddyImage(bed)]);
    await shoal('domains', 'set', '--image', CADDY_IMAGE, ...authority.flags);
    await addZone(bed, bind, 'z.test');
  });
  afterAll(async () => {
    authority?.close();
    bind?.close();
    await bed?.down();
  });

  it('gets the records of a deploy, which leaves an old name alone until it is taken', async () => {
    const said = await bed.exec(1, ['shoal', 'deploy', '-f', '-', 'shop'], {
      input: shop(`http://${NAME}, http://old.z.test`),
      timeoutMs: HEAL_MS,
    });
    expect(said).toMatchObject({
      code: 0,
      stderr: expect.stringContaining('shoal domain zone take old.z.test'),
    });
    await untilNamed(bind, NAME, bed.hosts());
    expect(await cli(bed.host(2), 'domains', 'zone', 'take', 'old.z.test')).toMatchObject({
      code: 1,
      err: expect.stringContaining('A 127.0.0.9'),
    });
    expect(await bind.transfer()).toEqual(expect.arrayContaining(before));
    await shoal('domains', 'zone', 'take', 'old.z.test', '--yes');
    await untilNamed(bind, 'old.z.test', bed.hosts());
    await until('the name is kept', HEAL_MS, async () =>
      (await zone()).names.every(({ state }) => state === 'own'),
    );
  });

  it('proves a private name, and one below a foreign wildcard by a wildcard certificate', async () => {
    await shoal('expose', 'shop_web', 'own.z.test', 'a.lan.z.test', 'b.lan.z.test', '--timeout', '3m');
    for (const name of ['own.z.test', 'a.lan.z.test', 'b.lan.z.test'])
      expect((await visit(bed.host(3).address, `https://${name}/`, { ca: authority.root })).status).toBe(200);
    expect(steps()).toEqual(['order', 'finalize', 'order', 'finalize']);
  });

  it('loses no request to new proxies, nor to a drain and a reboot', async () => {
    for (const { index } of bed.hosts()) ok(await bed.docker(index, 'tag', CADDY_IMAGE, 'shoal/caddy:next'));
    const isNew = async (index: number) =>
      ok(await bed.docker(index, 'ps', '--filter', 'label=shoal.proxy')).includes('caddy:next');
    const failed = await failuresDuring(bind, NAME, async () => {
      await shoal('domains', 'set', '--image', 'shoal/caddy:next');
      await until('all proxies are new', HEAL_MS, async () =>
        (await Promise.all([1, 2, 3].map(isNew))).every(Boolean),
      );
      await untilNamed(bind, NAME, bed.hosts());
      await shoal('host', 'drain', 'h3', '--timeout', '3m');
      await bed.kill(3);
    });
    expect(failed).toEqual([]);
    await bed.raise(3);
    await askOutside(bed);
    await shoal('host', 'activate', 'h3');
    await untilNamed(bind, NAME, bed.hosts());
  });

  it('gets one wildcard certificate although the orderer dies after the challenge', async () => {
    authority.disturb = (step) => step === 'challenge';
    await shoal('expose', 'shop_web', '*.shops.z.test', 'a.shops.z.test', '--detach');
    const from = await until('the challenge is answered', HEAL_MS, () => authority.challengedBy);
    const { index } = bed.hosts().find(({ address }) => address === from)!;
    expect((await bind.transfer()).join()).toContain('_acme-challenge.shops');
    await bed.kill(index);
    authority.disturb = () => false;
    await untilReady(bed, '*.shops.z.test');
    await untilNamed(bind, 'any.shops.z.test', live(bed));
    expect(
      (await visit(live(bed)[0]!.address, 'https://a.shops.z.test/', { ca: authority.root })).status,
    ).toBe(200);
    expect(steps()).toEqual(['order', 'finalize']);
  });

  it('loses the host that keeps it, and the last host goes on', async () => {
    const { by } = await zone();
    let [lostAt, removedAt] = [0, 0];
    const failed = await failuresDuring(bind, NAME, async () => {
      lostAt = Date.now();
      await bed.kill((live(bed).find(({ name }) => name === by) ?? live(bed)[0]!).index);
      await untilNamed(bind, NAME, live(bed));
      removedAt = Date.now();
    });
    measured('from a power loss to the removal from DNS', removedAt - lostAt);
    measured('from a power loss to the last failed request', Math.max(...failed) - lostAt);
    expect(failed.filter((at) => at > removedAt + 5_500)).toEqual([]);
  });

  it('keeps all foreign records, and no challenge', async () => {
    const after = await bind.transfer();
    const isKept = (line: string): boolean =>
      /^(_shoal\.)?(shop|old|own)\.z|^(\*|_shoal-wildcard)\.shops\.z/.test(line);
    expect(after.filter((line) => !isKept(line))).toEqual(before.filter((line) => !isKept(line)));
    await shoal('domains', 'zone', 'rm', 'z.test');
    expect(await bind.transfer()).toEqual(after);
  });

  it('is left alone by a second mesh with the same file', async () => {
    const [records, { index, name, address }] = [await bind.transfer(), live(bed)[0]!];
    await shoal('leave', '--force');
    await shoal('init', '--no-encrypt');
    await shoal('domains', 'set', '--image', CADDY_IMAGE);
    await shoal('host', 'label', name, `shoal.public-address=${address}`);
    await shoal('domains', 'zone', 'add', 'z.test', ...bind.flags);
    const input = shop(`http://${NAME}`);
    expect(
      await bed.exec(index, ['shoal', 'deploy', '-f', '-', 'shop'], { input, timeoutMs: HEAL_MS }),
    ).toMatchObject({
      code: 0,
      stderr: expect.stringContaining(`shoal domain zone take ${NAME}`),
    });
    await until('the proxy answers', HEAL_MS, () => visit(address, `http://${NAME}/`).catch(() => null));
    expect([(await zone()).names, await bind.transfer()]).toMatchObject([[{ state: 'foreign' }], records]);
  });
});
