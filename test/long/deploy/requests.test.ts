// Releases of examples/shop under load by a domain, and the checks that the agent makes itself (rules C29, C31, C32).
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { copyExample, type Example } from '../../hosts/apps/examples.ts';
import { SHOP_APPS, writeVersion } from '../../hosts/apps/shop.ts';
import type { Bed } from '../../hosts/bed.ts';
import { tell } from '../../hosts/mesh.ts';
import { CADDY_IMAGE, prepareCaddyImage } from '../../hosts/public/images.ts';
import { visit } from '../../hosts/public/visitor.ts';
import { ready } from '../../hosts/public/world.ts';
import { api, cli, HEAL_MS, mesh } from '../../hosts/scenario.ts';

const GOOD_RELEASES = Number(process.env.SHOAL_TEST_RELEASES ?? 2);
const WAIT = { timeout: HEAL_MS, interval: 500 };

describe.skipIf(!ready.ok)('the shop behind a domain', () => {
  let bed: Bed;
  let shop: Example;
  let timer: NodeJS.Timeout;
  const statuses: number[] = [];
  const shoal = (...args: string[]) => tell(bed.host(1), ...args);
  const deployOther = (stack: string, services: object, after = '') =>
    bed.exec(1, [
      'bash',
      '-o',
      'pipefail',
      '-c',
      `echo "$0" | shoal deploy --timeout 20s -f - ${stack} ${after}`,
      JSON.stringify({ services }),
    ]);

  /** Lets each version fail this share of its orders. Its health check stays well. */
  function writeRelease(version: string, share: number): void {
    writeVersion(shop, version);
    shop.edit(
      'app/shop.py',
      'def order():\n',
      `def order():\n    if __import__("random").random() < ${share}:\n        return "", 500\n`,
    );
  }

  async function failuresOfNext(count: number): Promise<number> {
    const first = statuses.length;
    await expect.poll(() => statuses.length, WAIT).toBeGreaterThan(first + count);
    return statuses.slice(first, first + count).filter((status) => status !== 201).length;
  }

  beforeAll(async () => {
    // The agents watch new tasks for as long as those of users do.
    vi.stubEnv('SHOAL_MONITOR', '');
    bed = await mesh('long-requests', 2, { apps: SHOP_APPS });
    await prepareCaddyImage(bed);
    await shoal('domains', 'set', '--image', CADDY_IMAGE);
    shop = copyExample(bed, 'shop');
    writeRelease('1.0', 0.01);
    await shop.deploy();
    await shoal('expose', '-d', 'shop_web', 'http://shop.test');
    const order = { body: 'item=tea', headers: { 'content-type': 'application/x-www-form-urlencoded' } };
    timer = setInterval(async () => {
      const answer = await visit(bed.host(1).address, 'http://shop.test/orders', order).catch(() => null);
      statuses.push(answer?.status ?? 0);
    }, 100);
  });
  afterAll(async () => {
    clearInterval(timer);
    await bed?.down();
  });

  it('has its requests in top and the metrics', async () => {
    const counted = async () =>
      (await api(bed.host(2)).call('GET /usage', {})).data.domains?.[0]?.requests ?? 0;
    await expect.poll(counted, WAIT).toBeGreaterThan(100);
    expect(await shoal('top', '--once')).toMatch(/shop\.test +\d{3} +\d+ +\d+ ms/);
    const metrics = await bed.exec(1, ['busybox', 'wget', '-qO-', 'http://127.0.0.1:7080/metrics']);
    expect(metrics.stdout).toMatch(/shoal_domain_requests_total\{name="shop.test"\} \d{3}/);
    expect(await shoal('status', 'shop')).toMatch(/^all is well.*risk no-backup: .*shop_cache, shop_db/s);
  });

  it('ends a healthy release that answers 500 with 1, and the former one serves', async () => {
    writeRelease('2', 1);
    const { code, stderr } = await shop.run('shoal', 'deploy', '--build', '--timeout', '5m');
    expect([code, stderr]).toEqual([
      1,
      expect.stringMatching(/requests for shop\.test failed with the new release/),
    ]);
    await expect.poll(() => failuresOfNext(40), WAIT).toBeLessThan(4);
    expect(await cli(bed.host(2), 'status')).toMatchObject({
      code: 1,
      out: expect.stringContaining('shop_app has stopped'),
    });
    expect(await shoal('top', '--since', '1h')).toMatch(/shop\.test +\d+\.\d/);
  });

  it('asks a check itself, tells of processes that are killed for memory, and keeps its verdict in a closed pipe', async () => {
    const busybox = (command: string, more: object) => ({
      image: 'shoal/busybox:test',
      init: true,
      command: ['sh', '-c', command],
      ...more,
    });
    const server = 'sleep 2; touch /tmp/healthz; httpd -f -p 81 -h /tmp';
    const hungry = busybox('sleep 2; tail /dev/zero; sleep 1d', { mem_limit: '16m', memswap_limit: '16m' });
    const good = await deployOther('a', {
      web: busybox(server, { 'x-shoal': { check: '81/healthz' } }),
      hungry,
    });
    expect(good.code, good.stderr).toBe(0);
    await expect.poll(() => shoal('ps', 'a'), WAIT).toContain('killed for memory');
    const wrong = busybox(server, {
      'x-shoal': { check: '81/none' },
      healthcheck: { start_period: '3s', interval: '1s' },
    });
    expect((await deployOther('b', { web: wrong }, '2>&1 | head -n 1')).code).toBe(1);
    expect(await shoal('events', '--service', 'b_web')).toContain('GET /none at port 81 answered 404');
  });

  it('ends good releases with 0, although each fails 1 % of its requests', { timeout: 0 }, async () => {
    for (let number = 0; number < GOOD_RELEASES; number++) {
      writeRelease(`3.${number}`, 0.01);
      await shop.deploy('--build');
    }
    expect(await failuresOfNext(40)).toBeLessThan(5);
  });
});
