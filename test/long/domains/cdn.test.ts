// Domains behind a stand-in for Cloudflare, with real Caddy and a real ACME server. Each test goes on where
// the last one ended.

import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { DEFAULT_PROXY_IMAGE } from '../../../protocol/base/formats/domains.ts';
import { type Bed, ok } from '../../hosts/bed.ts';
import { problemsAt, warningsAt } from '../../hosts/findings.ts';
import { tell } from '../../hosts/mesh.ts';
import { type Authority, startAuthority } from '../../hosts/public/authority.ts';
import { type Cdn, startCdn } from '../../hosts/public/cdn.ts';
import { type PublicDns, startPublicDns } from '../../hosts/public/dns.ts';
import { APP_IMAGE, prepareCaddyImage } from '../../hosts/public/images.ts';
import { visit } from '../../hosts/public/visitor.ts';
import { ready, untilDomain, untilReady } from '../../hosts/public/world.ts';
import { cli, deploy, HEAL_MS, mesh } from '../../hosts/scenario.ts';
import { onlyOn, prepareAppImage } from './images.ts';

const NAME = 'shop.cdn.test';
const CLIENT = '127.0.0.7';
const FORGED = { 'x-forwarded-for': '198.51.100.1', 'x-forwarded-host': 'forged.test' };
const SHOP = `services: {web: {image: "${APP_IMAGE}", deploy: {placement: {constraints: [node.hostname==h1]}}}}`;

describe.skipIf(!ready.ok)('a domain behind a CDN', () => {
  let [bed, dns, authority, cdn] = [] as unknown as [Bed, PublicDns, Authority, Cdn];
  const shoal = (...args: string[]) => tell(bed.host(1), ...args);
  const through = () =>
    visit(cdn.address, `https://${NAME}/`, { ca: cdn.cert, localAddress: CLIENT, headers: FORGED });
  const seen = async () => JSON.parse((await through()).text).headers;
  /** Waits for a fault or note that has all these names in it. */
  const untilSaid = (kind: 'faults' | 'notes', ...names: string[]) =>
    untilDomain(bed.host(1), NAME, (domain) =>
      (domain[kind] ?? []).some((line) => names.every((name) => line.includes(name))),
    );
  const untilNoAdvice = () =>
    untilDomain(bed.host(1), NAME, ({ faults, notes = [] }) => faults.length + notes.length === 0);
  const serials = () =>
    Promise.all(
      bed
        .hosts()
        .map(
          async ({ address }) => (await visit(address, `https://${NAME}/`, { ca: authority.root })).serial,
        ),
    );

  beforeAll(async () => {
    bed = await mesh('e2e-cdn', 2, { isEncrypted: true });
    dns = await startPublicDns(bed);
    authority = await startAuthority(bed);
    cdn = await startCdn(bed, authority.root);
    await prepareCaddyImage(bed, DEFAULT_PROXY_IMAGE);
    await prepareAppImage(onlyOn(bed, 1));
    await shoal('domains', 'set', ...authority.flags);
    await deploy(bed, 1, 'shop', SHOP);
    dns.records.set(NAME, cdn.address);
  });
  afterAll(async () => {
    for (const part of [cdn, authority, dns]) part?.close();
    await bed?.down();
  });

  it('gets its first certificate by a challenge over HTTPS, once the CDN takes the placeholder', async () => {
    cdn.mode = 'strict';
    expect((await cli(bed.host(1), 'expose', 'shop_web', NAME, '--timeout', '3m')).code).toBe(1);
    await untilSaid('faults', '526');
    cdn.mode = 'full';
    await shoal('domains', 'retry', NAME, '--timeout', '3m');
    const { certificate } = await untilReady(bed, NAME);
    expect(await serials()).toEqual([certificate?.serial, certificate?.serial]);
  });

  it('is served by the tested Caddy', async () => {
    expect(ok(await bed.docker(2, 'ps', '--filter', 'label=shoal.proxy', '--format', '{{.Image}}'))).toBe(
      DEFAULT_PROXY_IMAGE,
    );
  });

  it('is renewed on request behind a strict CDN, and the command waits for all proxies', async () => {
    cdn.mode = 'strict';
    const [before] = await serials();
    await tell(bed.host(2), 'domains', 'retry', NAME, '--timeout', '3m');
    const after = await serials();
    expect(after).not.toContain(before);
    expect(new Set(after).size).toBe(1);
  });

  it('names a CDN that is not trusted, and does not redirect its clients for ever', async () => {
    const fix = [cdn.address, '--trusted-proxies'];
    expect((await untilSaid('notes', ...fix)).faults).toEqual([]);
    expect(await seen()).toMatchObject({ 'x-forwarded-for': cdn.address });
    cdn.mode = 'flexible';
    expect(await through()).toMatchObject({
      status: 403,
      text: expect.stringContaining('--trusted-proxies'),
    });
    await untilSaid('faults', ...fix);
  });

  it("gives tasks the client's address and nothing that the client has forged, once the CDN is trusted", async () => {
    await shoal('domains', 'set', '--trusted-proxies', `cloudflare,${cdn.address}`);
    for (const mode of ['flexible', 'strict'] as const) {
      cdn.mode = mode;
      for (const _ of bed.hosts())
        await expect.poll(seen, { timeout: HEAL_MS }).toMatchObject({
          'x-forwarded-for': CLIENT,
          'x-forwarded-proto': 'https',
          'x-forwarded-host': NAME,
        });
      await untilNoAdvice();
    }
    expect((await visit(bed.host(1).address, `http://${NAME}/`)).status).toBe(308);
    const direct = [
      'busybox',
      'wget',
      '-qO-',
      '--header',
      `Host: ${NAME}`,
      '--header',
      'X-Forwarded-Proto: https',
    ];
    expect((await bed.exec(2, [...direct, `http://${bed.host(1).address}/`])).stderr).toContain('403');
  });

  it("warns in every answer when a renewal keeps failing, and shows the CA's whole message", async () => {
    const brief = await startAuthority(bed, 14_010, 15);
    onTestFinished(brief.close);
    const detail = `Your account is temporarily prevented from requesting certificates. Please visit: https://ca.test/unpause?jwt=${'token'.repeat(400)}`;
    brief.disturb = (step, response) => {
      if (step !== 'order' || brief.done.every((one) => one.step === 'order')) return false;
      response.writeHead(429).end(JSON.stringify({ type: 'urn:ietf:params:acme:error:rateLimited', detail }));
      return true;
    };
    cdn.mode = 'flexible';
    await shoal('domains', 'set', ...brief.flags);
    await untilSaid('faults', detail);
    for (const host of bed.hosts()) {
      await expect
        .poll(() => warningsAt(host), { timeout: HEAL_MS })
        .toContainEqual(expect.stringContaining(NAME));
      expect(await problemsAt(host)).toContain(`certificate ${NAME}`);
      expect((await cli(host, 'domains')).out).toContain(detail);
    }
    await shoal('domains', 'set', ...authority.flags);
    await expect.poll(() => warningsAt(bed.host(2)), { timeout: HEAL_MS }).toEqual([]);
  });

  it('is served on when a host dies, by a balancer that asks the health URL', async () => {
    expect(await cdn.checkHealth()).toHaveLength(2);
    await bed.kill(2);
    expect(await cdn.checkHealth()).toEqual([bed.host(1).address]);
    for (const _ of bed.hosts()) expect((await through()).status).toBe(200);
  });
});
