// Applications that run and do not answer: releases under load by a domain, the checks that the agent makes
// itself, and ports that do not work (rules C29, C31, C32, C47, E30). SHOAL_TEST_RELEASES sets the number of
// good releases.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { type Bed, BUSYBOX_IMAGE } from '../../hosts/bed.ts';
import { weighContainers } from '../../hosts/cgroups.ts';
import { tell } from '../../hosts/mesh.ts';
import { CADDY_IMAGE, prepareCaddyImage } from '../../hosts/public/images.ts';
import { visit } from '../../hosts/public/visitor.ts';
import { ready } from '../../hosts/public/world.ts';
import { api, cli, HEAL_MS, mesh, servicesAt, tasksAt } from '../../hosts/scenario.ts';
import { eventsAt, problemsAt } from './answers.ts';

const GOOD_RELEASES = Number(process.env.SHOAL_TEST_RELEASES ?? 1);
const WAIT = { timeout: HEAL_MS, interval: 500 };
const SHORT_WATCH = ['--monitor', '1s'];

let bed: Bed;

const shoal = (...args: string[]) => tell(bed.host(1), ...args);

const busybox = (script: string, more: object = {}) => ({
  image: BUSYBOX_IMAGE,
  init: true,
  command: ['sh', '-c', script.replaceAll('$', '$$$$')],
  ...more,
});

/**
 * Serves `/cgi-bin/order`, which answers 201 if the shell command `condition` succeeds, and else 500. Its
 * check stays well.
 */
function orderServer(condition: string, more: object) {
  const answer = String.raw`printf "Status: $status\r\nContent-Type: text/plain\r\n\r\n"`;
  const script = `mkdir /tmp/cgi-bin
touch /tmp/healthz
cat >/tmp/cgi-bin/order <<'END'
#!/bin/sh
if ${condition}; then status='201 Created'; else status='500 Failed'; fi
${answer}
END
chmod +x /tmp/cgi-bin/order
exec httpd -f -h /tmp`;
  return busybox(script, { expose: ['80'], 'x-shoal': { check: '/healthz' }, ...more });
}

function writeStack(stack: string, services: object, more: object = {}): string {
  const file = join(bed.host(1).dir, `${stack}.yml`);
  writeFileSync(file, JSON.stringify({ services, ...more }));
  return file;
}

const deploy = (stack: string, services: object, ...flags: string[]) =>
  cli(bed.host(1), 'deploy', '-f', writeStack(stack, services), ...flags, stack);

describe.skipIf(!ready.ok)('two hosts', () => {
  beforeAll(async () => {
    // The agents watch new tasks for as long as those of users do.
    vi.stubEnv('SHOAL_MONITOR', '');
    bed = await mesh('long-requests', 2);
    weighContainers(bed.name, 16);
    await prepareCaddyImage(bed);
    await shoal('domains', 'set', '--image', CADDY_IMAGE);
  });
  afterAll(() => bed?.down());

  describe('with a shop behind a domain', releases);
  describe('with a database whose password changes', passwords);
  describe('with tasks that only seem to run', checks);
});

function releases(): void {
  const statuses: number[] = [];
  let timer: NodeJS.Timeout;

  /** The app fails `percent` of the orders that `web` passes on, chosen by their process ids. */
  const release = (version: string, percent: number, ...flags: string[]) => {
    const web = orderServer('wget -qO /dev/null http://app/cgi-bin/order', { depends_on: ['app'] });
    const app = orderServer(`[ $(($$ % 100)) -ge ${percent} ]`, {
      environment: { VERSION: version },
      deploy: { replicas: 2 },
    });
    return deploy('shop', { web, app }, '--timeout', '5m', ...flags);
  };

  async function failuresOfNext(count: number): Promise<number> {
    const first = statuses.length;
    await expect.poll(() => statuses.length, WAIT).toBeGreaterThan(first + count);
    return statuses.slice(first, first + count).filter((status) => status !== 201).length;
  }

  beforeAll(async () => {
    expect(await release('1', 1, ...SHORT_WATCH)).toMatchObject({ code: 0 });
    await shoal('expose', '-d', 'shop_web', 'http://shop.test');
    timer = setInterval(async () => {
      const answer = await visit(bed.host(1).address, 'http://shop.test/cgi-bin/order').catch(() => null);
      statuses.push(answer?.status ?? 0);
    }, 100);
  });
  afterAll(async () => {
    clearInterval(timer);
    await shoal('rm', '--stack', 'shop');
  });

  it('count its requests in top and the metrics', async () => {
    const counted = async () =>
      (await api(bed.host(2)).call('GET /usage', {})).data.domains?.[0]?.requests ?? 0;
    await expect.poll(counted, WAIT).toBeGreaterThan(100);
    expect(await shoal('top', '--once')).toContain('shop.test');
    const metrics = await bed.exec(1, ['busybox', 'wget', '-qO-', 'http://127.0.0.1:7080/metrics']);
    expect(metrics.stdout).toMatch(/shoal_domain_requests_total\{name="shop.test"\} \d{3}/);
    expect(await cli(bed.host(1), 'status', 'shop')).toMatchObject({ code: 0 });
  });

  it('end a healthy release that answers 500 with 1, and the former one serves', async () => {
    const { code, err } = await release('2', 100);
    expect([code, err], err).toEqual([1, expect.stringContaining('shop.test')]);
    await expect.poll(() => failuresOfNext(40), WAIT).toBeLessThan(4);
    expect(await problemsAt(bed.host(2), 'shop')).toContainEqual(
      expect.objectContaining({ kind: 'rolled-back', subject: { type: 'service', name: 'shop_app' } }),
    );
    const { data } = JSON.parse(await shoal('top', '--since', '1h', '--json'));
    expect(data.domains).toMatchObject([{ domain: 'shop.test' }]);
  });

  it('end good releases with 0, although each fails 1 % of its requests', { timeout: 0 }, async () => {
    for (let number = 0; number < GOOD_RELEASES; number++) {
      const { code, err } = await release(`3.${number}`, 1);
      expect(code, err).toBe(0);
    }
    expect(await failuresOfNext(40)).toBeLessThan(5);
  });
}

function passwords(): void {
  const PASSWORD = '$(cat /run/secrets/pw)';

  function setPassword(value: string) {
    const file = join(bed.host(1).dir, 'pw');
    writeFileSync(file, value);
    return cli(bed.host(1), 'secret', 'set', 'pw', file);
  }

  /** `db` accepts only the password that it has read at its start. */
  function release(condition: string, ...flags: string[]) {
    const db = busybox(`mkdir /www; touch /www/${PASSWORD}; exec httpd -f -h /www`, {
      secrets: ['pw'],
      volumes: ['data:/data'],
    });
    const web = orderServer(condition, {
      secrets: ['pw'],
      depends_on: ['db'],
      deploy: {
        replicas: 3,
        update_config: { monitor: '20s' },
        labels: { 'shoal.host': 'http://till.test' },
      },
    });
    const file = writeStack(
      'till',
      { db, web },
      { volumes: { data: {} }, secrets: { pw: { external: true } } },
    );
    return cli(bed.host(1), 'deploy', '-f', file, ...flags, 'till');
  }

  it("blame a release for its own answers, and not for the old tasks'", async () => {
    const statuses: number[] = [];
    const timer = setInterval(async () => {
      const answer = await visit(bed.host(1).address, 'http://till.test/cgi-bin/order').catch(() => null);
      statuses.push(answer?.status ?? 0);
    }, 100);
    onTestFinished(async () => {
      clearInterval(timer);
      await shoal('rm', '--stack', 'till');
    });
    async function untilOrdersSucceed(count: number): Promise<void> {
      const first = statuses.length;
      const latest = () => statuses.slice(first).slice(-count);
      await expect.poll(latest, WAIT).toEqual(Array(count).fill(201));
    }
    expect(await setPassword('one')).toMatchObject({ code: 0 });
    const logsIn = `timeout 3 wget -qO /dev/null http://db/${PASSWORD}`;
    expect(await release(logsIn, ...SHORT_WATCH)).toMatchObject({ code: 0 });
    await untilOrdersSucceed(100);

    const before = statuses.length;
    const changed = await setPassword('two');
    expect(changed.code, changed.err).toBe(0);
    // The old tasks have failed their orders for as long as the first new one was monitored.
    expect(statuses.slice(before).filter((status) => status === 500).length).toBeGreaterThan(40);
    await untilOrdersSucceed(100);

    // If the kernel mixed the releases, both would seem to fail alike, and this one would replace all tasks.
    const { code, err } = await release('false');
    expect(code, err).toBe(1);
    const { data } = JSON.parse(await shoal('history', 'till', '--json'));
    expect(data[0]).toMatchObject({ verdict: 'undone' });
    await untilOrdersSucceed(40);
  });
}

function checks(): void {
  const SERVER = 'sleep 2; touch /tmp/healthz; httpd -f -p 81 -h /tmp';

  it('ask a check themselves, and tell of processes that are killed for memory', async () => {
    onTestFinished(async () => void (await shoal('rm', '--stack', 'checked')));
    const web = busybox(SERVER, { 'x-shoal': { check: '81/healthz' } });
    const hungry = busybox('sleep 2; tail /dev/zero; sleep 1d', { mem_limit: '16m', memswap_limit: '16m' });
    const { code, err } = await deploy('checked', { web, hungry }, ...SHORT_WATCH);
    expect(code, err).toBe(0);
    const killed = async () => {
      const tasks = await tasksAt(bed.host(1));
      return tasks.filter(({ outOfMemoryAt }) => outOfMemoryAt).map(({ name }) => name);
    };
    await expect.poll(killed, WAIT).toEqual(['checked_hungry.1']);
  });

  it('end a deploy whose check fails with 1, also in a closed pipe', async () => {
    onTestFinished(async () => void (await shoal('rm', '--stack', 'wrong')));
    const web = busybox(SERVER, {
      'x-shoal': { check: '81/none' },
      healthcheck: { start_period: '3s', interval: '1s' },
    });
    const line = `shoal deploy --timeout 15s -f ${writeStack('wrong', { web })} wrong 2>&1 | head -n 1`;
    expect(await bed.exec(1, ['bash', '-o', 'pipefail', '-c', line])).toMatchObject({ code: 1 });
    const events = async () => JSON.stringify(await eventsAt(bed.host(1), '--service', 'wrong_web'));
    await expect.poll(events, WAIT).toMatch(/\/none.*\b404\b/);
  });

  it('let doctor find a port that answers 500', async () => {
    onTestFinished(async () => void (await shoal('rm', '--stack', 'broken')));
    const answer = String.raw`printf 'HTTP/1.1 500 No\r\nContent-Length: 0\r\n\r\n'; sleep 1`;
    const server = busybox(`nc -ll -p 80 -e sh -c "${answer}"`, { ports: ['8081:80'] });
    expect(await deploy('broken', { server }, ...SHORT_WATCH)).toMatchObject({ code: 0 });
    const faults = async () => (await api(bed.host(1)).call('GET /entry', {})).data.faults;
    await expect.poll(faults, WAIT).toContainEqual(expect.stringMatching(/\b8081\b.*\b500\b/));
  });

  it('tell in a deploy of a port that a program of a host has', async () => {
    onTestFinished(async () => void (await shoal('rm', '--stack', 'shut')));
    const other = 'timeout 60 busybox nc -ll -p 8082 -e true </dev/null >/dev/null 2>&1 &';
    await bed.exec(2, ['sh', '-c', other]);
    const web = busybox('httpd -f', { ports: ['8082:80'] });
    const { code, err } = await deploy('shut', { web }, ...SHORT_WATCH);
    expect([code, err]).toEqual([0, expect.stringContaining('8082')]);
    const service = (await servicesAt(bed.host(1))).find(({ name }) => name === 'shut_web');
    expect(service?.shutPorts).toEqual([expect.stringContaining('h2')]);
  });

  it('let an old task serve until the new one listens, which loopback is not enough for', async () => {
    const release = (version: string, address: string, ...flags: string[]) => {
      const serve = `echo ${version} >/tmp/index.html; httpd -f -p ${address} -h /tmp`;
      const web = busybox(`sleep 4; ${serve}`, { ports: ['8083:80'] });
      // A first deploy waits for no port of `inner`, so it must listen before `web` does.
      const inner = busybox(serve, { healthcheck: { start_period: '1m' } });
      return deploy('late', { web, inner }, ...SHORT_WATCH, ...flags);
    };
    const page = () =>
      visit(bed.host(2).address, 'http://web.test:8083/').then(({ text }) => text.trim(), String);
    expect(await release('one', '80')).toMatchObject({ code: 0 });
    await expect.poll(page, WAIT).toBe('one');
    const pages: Promise<string>[] = [];
    const timer = setInterval(() => pages.push(page()), 200);
    expect(await release('two', '80').finally(() => clearInterval(timer))).toMatchObject({ code: 0 });
    expect([...new Set([...(await Promise.all(pages)), await page()])]).toEqual(['one', 'two']);
    const third = release('three', '127.0.0.1:80', '--timeout', '15s');
    const limits = async () => {
      const starting = (await tasksAt(bed.host(1))).filter(({ state }) => state === 'starting');
      return Object.fromEntries(starting.map(({ service, startLimitMs }) => [service, startLimitMs]));
    };
    await expect.poll(limits, WAIT).toMatchObject({ late_web: 120_000, late_inner: 180_000 });
    expect(await page()).toBe('two');
    expect(await third).toMatchObject({ code: 1 });
    await expect.poll(limits, WAIT).toEqual({});
    expect(await page()).toBe('two');
  });
}
