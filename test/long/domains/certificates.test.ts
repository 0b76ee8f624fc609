// Certificates of domains on real hosts with a real ACME server: one order for the whole mesh, whichever host
// dies.

import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { ok, until } from '../../hosts/bed.ts';
import { errorCodeOf } from '../../hosts/findings.ts';
import { tell } from '../../hosts/mesh.ts';
import { startAuthority } from '../../hosts/public/authority.ts';
import { startPublicDns } from '../../hosts/public/dns.ts';
import { CADDY_IMAGE, prepareCaddyImage } from '../../hosts/public/images.ts';
import { visit } from '../../hosts/public/visitor.ts';
import { ready, untilDomain, untilReady, type World } from '../../hosts/public/world.ts';
import { api, cli, deploy, HEAL_MS, live, mesh } from '../../hosts/scenario.ts';
import { selfSigned } from '../../self-signed.ts';

const SHOP = 'services:\n  web: { image: shoal/web:test, deploy: { mode: global } }\n';

describe.skipIf(!ready.ok)('the certificate of a domain', () => {
  const world = {} as World;
  const shoal = (...args: string[]) => tell(world.bed.host(1), ...args);
  const steps = (): string[] => world.authority.done.map(({ step }) => step);
  const addRecord = (name: string) => world.dns.records.set(name, world.bed.host(2).address);
  const expose = (name: string, ...more: string[]) =>
    cli(world.bed.host(1), 'expose', 'shop_web', name, '--timeout', '3m', ...more);
  /** The different certificates with which the live hosts serve the page. */
  const serials = async (name: string, ca = world.authority.root) => {
    const answers = await Promise.all(
      live(world.bed).map(({ address }) => visit(address, `https://${name}/`, { ca })),
    );
    for (const { text } of answers) expect(text).toBe('shoal web\n');
    return [...new Set(answers.map(({ serial }) => serial))];
  };

  beforeAll(async () => {
    world.bed = await mesh('e2e-certificates', 3);
    world.dns = await startPublicDns(world.bed);
    world.authority = await startAuthority(world.bed);
    await prepareCaddyImage(world.bed);
    await deploy(world.bed, 1, 'shop', SHOP);
  });
  beforeEach(async () => {
    const { data: domains } = await api(world.bed.host(1)).call('GET /domains', { deadlineMs: HEAL_MS });
    for (const { name } of domains) await shoal('unexpose', name);
    await shoal('domains', 'set', '--image', CADDY_IMAGE, ...world.authority.flags);
    world.authority.done = [];
    world.authority.disturb = () => false;
  });
  afterAll(async () => {
    world.authority?.close();
    world.dns?.close();
    await world.bed?.down();
  });

  it('is ordered once for all hosts, and serves again when the name returns', async () => {
    const { bed } = world;
    addRecord('once.test');
    expect(await expose('once.test')).toMatchObject({
      code: 0,
      out: expect.stringContaining('https://once.test'),
    });
    const { certificate } = await untilReady(bed, 'once.test');
    expect(await serials('once.test')).toEqual([certificate?.serial]);
    await shoal('unexpose', 'once.test');
    const proxies = async () => ok(await bed.docker(1, 'ps', '-aq', '--filter', 'label=shoal.proxy'));
    await until('the proxy ends with the last name', HEAL_MS, async () => (await proxies()) === '');
    await expose('once.test');
    await untilReady(bed, 'once.test');
    expect(await serials('once.test')).toEqual([certificate?.serial]);
    expect(steps()).toEqual(['order', 'finalize']);
  });

  it('says why a challenge failed, and is ordered again when the operator asks', async () => {
    const { code, out } = await expose('late.test');
    expect(code).toBe(1);
    expect(out).toContain('shoal domain retry late.test');
    await untilDomain(world.bed.host(1), 'late.test', ({ order }) => order === 'refused');
    expect((await visit(world.bed.host(1).address, 'http://late.test/')).status).toBe(503);
    addRecord('late.test');
    await shoal('domains', 'retry', 'late.test', '--timeout', '3m');
    expect(await serials('late.test')).toHaveLength(1);
    expect(steps()).toEqual(['order', 'order', 'finalize']);
  });

  it('waits for a rate limit, also after all agents have restarted', async () => {
    const { bed, authority } = world;
    authority.disturb = (_, response) => {
      const problem = { type: 'urn:ietf:params:acme:error:rateLimited', detail: 'too many orders' };
      response.writeHead(429, { 'retry-after': '7200' }).end(JSON.stringify(problem));
      return true;
    };
    expect((await expose('limited.test')).out).toContain('too many orders');
    authority.disturb = () => false;
    await Promise.all([1, 2, 3].map((index) => bed.stopAgent(index).then(() => bed.startAgent(index))));
    // This name shows that the hosts order again.
    addRecord('next.test');
    await expose('next.test');
    await untilReady(bed, 'next.test');
    expect(await errorCodeOf(bed.host(3), 'domains', 'retry', 'limited.test')).toBe('BUSY');
    expect(steps()).toEqual(['order', 'order', 'finalize']);
  });

  it("may be the operator's own, for all names of a level", async () => {
    const { cert, certFile, keyFile } = selfSigned(world.bed.host(1).dir, 'DNS:*.own.test');
    await shoal('domains', 'cert', '*.own.test', certFile, keyFile);
    await expose('a.own.test, *.own.test');
    expect(await untilReady(world.bed, 'a.own.test')).toMatchObject({
      certificate: { isOwn: true, issuer: 'Test' },
    });
    expect(await serials('a.own.test', cert)).toEqual(await serials('b.own.test', cert));
    expect(steps()).toEqual([]);
  });

  it('is renewed by itself, and the proxies show the new one', async () => {
    const { bed } = world;
    const brief = await startAuthority(bed, 14_010, 9);
    onTestFinished(brief.close);
    await shoal('domains', 'set', ...brief.flags);
    addRecord('brief.test');
    await expose('brief.test', '--detach');
    const shown = new Set<string>();
    await until('a second certificate', HEAL_MS, async () => {
      const answer = await visit(bed.host(3).address, 'https://brief.test/', { ca: brief.root }).catch(
        () => null,
      );
      return answer?.serial !== undefined && shown.add(answer.serial).size === 2;
    });
  });

  it('can be proved by a proxy whose agent is down, which otherwise passes on unknown tokens', async () => {
    const { bed } = world;
    addRecord('down.test');
    await expose('down.test');
    await untilReady(bed, 'down.test');
    const challenge = () => visit(bed.host(2).address, 'http://down.test/.well-known/acme-challenge/new');
    const isPassedOn = async () => (await challenge()).status === 308;
    await until('an unknown token is an ordinary request', HEAL_MS, isPassedOn);
    await bed.stopAgent(2);
    expect(await challenge()).toMatchObject({ status: 200, text: expect.stringMatching(/^new\.[\w-]{43}$/) });
    await bed.startAgent(2);
    await until('the agent decides again', HEAL_MS, isPassedOn);
  });

  it('is fetched by another host if the one that ordered dies, and the last host orders alone', async () => {
    const { bed, authority, dns } = world;
    authority.disturb = (step) => step === 'finalize';
    addRecord('killed.test');
    await expose('killed.test', '--detach');
    const { from } = await until('the order is through', HEAL_MS, () =>
      authority.done.find(({ step }) => step === 'finalize'),
    );
    await bed.kill(bed.hosts().find(({ address }) => address === from)!.index);
    authority.disturb = () => false;
    const { certificate, orderedBy } = await untilReady(bed, 'killed.test');
    expect(steps()).toEqual(['order', 'finalize']);

    await bed.kill(bed.hosts().find(({ name }) => name === orderedBy)!.index);
    const last = live(bed)[0]!;
    await untilDomain(last, 'killed.test', ({ routes }) => routes[0]?.tasks === 1);
    dns.records.set('alone.test', last.address);
    await tell(last, 'expose', 'shop_web', 'alone.test', '--timeout', '3m');
    expect(await serials('alone.test')).toHaveLength(1);
    expect(await serials('killed.test')).toEqual([certificate?.serial]);
  });
});
