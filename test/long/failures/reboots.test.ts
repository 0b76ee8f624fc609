// Three hosts under load shut down in turn. The first has the database, and stays off until its standby has
// taken over.
import { setTimeout as pause } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type Bed, type Host, until, WEB_IMAGE } from '../../hosts/bed.ts';
import { tell } from '../../hosts/mesh.ts';
import { gatewayOf } from '../../hosts/network.ts';
import { CADDY_IMAGE, prepareCaddyImage } from '../../hosts/public/images.ts';
import { visit } from '../../hosts/public/visitor.ts';
import { ready } from '../../hosts/public/world.ts';
import { api, deploy, HEAL_MS, mesh, tasksAt } from '../../hosts/scenario.ts';
import { shutDown } from '../../hosts/shutdown.ts';
import { load } from '../../hosts/state.ts';
import { type Receiver, startReceiver } from '../../receivers.ts';

const SHOP = `services:
  web: {image: ${WEB_IMAGE}, deploy: {replicas: 2}}
  db:
    image: ${WEB_IMAGE}
    entrypoint:
      - sh
      - -c
      - |
        printf '#!/bin/sh\\necho $$QUERY_STRING >>/www/data/log && echo && echo saved' >/www/cgi-bin/add
        chmod +x /www/cgi-bin/add
        exec /serve
    volumes: [data:/www/data]
volumes:
  data:
    x-shoal: {copies: 1, every: 5m, failover: fenced, after: 20s}
`;

const ask = (address: string, url: string, ms = HEAL_MS) =>
  visit(address, url, { signal: AbortSignal.timeout(ms) }).catch((error) => ({
    status: 0,
    text: String(error),
  }));

/** Reads pages and writes numbers, through each host whose health URL has just answered. */
function startClients(hosts: Host[]) {
  const seen = { served: 0, failed: [] as string[], saved: [] as string[], turnedAway: new Set<string>() };
  let isRunning = true;
  let count = 0;
  async function follow({ name, address }: Host): Promise<void> {
    for (; isRunning; await pause(200)) {
      const health = await ask(address, 'http://web.test/.well-known/shoal-health', 2_000);
      if (health.status === 503) seen.turnedAway.add(name);
      if (health.status !== 200) continue;
      const page = await ask(address, 'http://web.test/');
      if (page.status === 200) seen.served++;
      else seen.failed.push(`${new Date().toISOString()} ${name}: ${page.status} ${page.text}`);
      const number = String(count++);
      const write = await ask(address, `http://db.test/cgi-bin/add?${number}`, 1_000);
      if (write.text.trim() === 'saved') seen.saved.push(number);
    }
  }
  const ended = Promise.all(hosts.map(follow));
  const stop = (): Promise<unknown> => {
    isRunning = false;
    return ended;
  };
  return { seen, stop };
}

describe.skipIf(!ready.ok)('hosts that reboot in turn', () => {
  let bed: Bed;
  let hook: Receiver;
  let clients: ReturnType<typeof startClients>;

  const untilWritten = (count = clients.seen.saved.length) =>
    until('writes are saved', HEAL_MS, async () => clients.seen.saved.length > count + 5);
  const untilWell = (host: Host) =>
    until(`all is well at ${host.name}, with a standby`, HEAL_MS, async () => {
      const { isWell } = (await api(host).call('GET /status', { query: {} })).data;
      const volumes = (await api(host).call('GET /volumes', {})).data;
      return (
        isWell && volumes.some(({ standby }) => standby?.copies.some(({ stage }) => stage === 'current'))
      );
    });

  beforeAll(async () => {
    bed = await mesh('reboots', 3);
    hook = await startReceiver(gatewayOf(load(bed.name).subnet));
    const first = bed.host(1);
    await prepareCaddyImage(bed);
    await tell(first, 'domain', 'set', '--image', CADDY_IMAGE);
    await deploy(bed, 1, 'shop', SHOP);
    for (const name of ['web', 'db'])
      await tell(first, 'expose', `shop_${name}`, `http://${name}.test`, '--detach');
    for (const { address } of bed.hosts())
      await until(
        'each proxy serves',
        HEAL_MS,
        async () => (await ask(address, 'http://db.test/')).status === 200,
      );
    await untilWell(first);
    await tell(first, 'notify', 'add', `${hook.url}/hook`);
    clients = startClients(bed.hosts());
  });

  afterAll(async () => {
    await clients?.stop();
    hook?.close();
    await bed?.down();
  });

  it('fail no request, lose no write and send no alert', { timeout: 900_000 }, async () => {
    const db = (await tasksAt(bed.host(1))).find(({ service }) => service === 'shop_db');
    const primary = bed.hosts().find(({ name }) => name === db?.host)!;
    const others = bed.hosts().filter(({ name }) => name !== primary.name);
    await untilWritten();
    for (const host of [primary, ...others]) {
      const { code, err } = await shutDown(bed, host.index);
      expect(code, err).toBe(0);
      if (host === primary) {
        expect(await tell(others[0]!, 'host', 'ls')).toContain('rebooting');
        await untilWritten();
      }
      await bed.raise(host.index);
      await untilWell(host);
      await untilWritten();
    }
    await clients.stop();
    const { served, failed, saved, turnedAway } = clients.seen;
    console.info(`${served} pages were served, and ${saved.length} writes acknowledged`);
    const stored = new Set((await ask(primary.address, 'http://db.test/data/log')).text.split('\n'));
    const lost = saved.filter((number) => !stored.has(number));
    expect({ failed, lost, alerts: hook.hooked('/hook') }).toEqual({ failed: [], lost: [], alerts: [] });
    expect(turnedAway.size).toBe(3);
    expect(await tell(primary, 'volume', 'ls', '--all')).toContain('shop_data-aside-');
  });
});
