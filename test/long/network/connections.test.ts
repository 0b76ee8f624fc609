// A connection reaches its own service or ends, by virtual IPs, containers' addresses, published ports and
// domains (rules L8 to L11).
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { NODE, REPO } from '../../hosts/agent.ts';
import { BUSYBOX_IMAGE, ok, until, WEB_IMAGE } from '../../hosts/bed.ts';
import { type Client, inNetworkOf, startClient } from '../../hosts/clients.ts';
import { type Container, running } from '../../hosts/containers.ts';
import { tell } from '../../hosts/mesh.ts';
import { APP_IMAGE } from '../../hosts/public/images.ts';
import { open, visit } from '../../hosts/public/visitor.ts';
import { ready, untilReady, useWorld } from '../../hosts/public/world.ts';
import { namesFrom, placed } from '../../hosts/reach.ts';
import { deploy, HEAL_MS, untilAllAlive } from '../../hosts/scenario.ts';

const on = (rule: string) => `placement: { constraints: ["node.hostname ${rule}"] }`;
/** Other hosts drop the address of an ended task after its grace. Nothing here may wait for that. */
const SERVER = `image: ${APP_IMAGE}, stop_grace_period: 10m`;
const SHOP = `
services:
  client: { image: ${BUSYBOX_IMAGE}, deploy: { ${on('== h1')} } }
  one: { ${SERVER}, ports: [{ target: 80, published: 8080, mode: ingress }], labels: [shoal.host=one.test], deploy: { ${on('== h2')} } }
  two:
    { ${SERVER}, ports: [{ target: 80, published: 8081, mode: ingress }], labels: [shoal.host=two.test], deploy: { mode: global, endpoint_mode: vip, restart_policy: { delay: 8s }, ${on('!= h1')} } }
`;
const PRIVATE = `services: { admin: { image: ${WEB_IMAGE}, deploy: { replicas: 3, ${on('== h2')} } } }`;
const NAMES = ['one.test', 'two.test'];
const STREAM = 'GET /stream HTTP/1.1\r\nHost: any\r\n\r\n';
/** Longer than any verdict takes. */
const VERDICT_MS = 12_000;

const poll = <T>(read: () => T | Promise<T>) => expect.poll(read, { timeout: HEAL_MS, interval: 200 });
const lastOf = (clients: Record<string, Client>) =>
  Object.fromEntries(Object.entries(clients).map(([way, { notes }]) => [way, notes().at(-1)?.[0]]));
const all = (outcome: string) => ({
  vip: outcome,
  direct: outcome,
  port: outcome,
  outside: outcome,
  domain: outcome,
});

describe.skipIf(!ready.ok)('connections', () => {
  const world = useWorld('long-connections', { shop: SHOP }, NAMES);
  const entry = (): string => world.bed.host(1).address;
  const trust = () => ({ ca: world.authority.root });
  const taskOn = (host: number, service: string): Promise<Container> =>
    until(`${service} runs on h${host}`, HEAL_MS, async () =>
      (await running(world.bed, `shop_${service}`)).find((one) => one.host === host),
    );
  const vipOf = async (service: string): Promise<string> =>
    (await namesFrom(world.bed, await taskOn(1, 'client'), service))[0] ?? '';

  async function client(isInside: boolean, address: string, port = '80'): Promise<Client> {
    const started = await startClient(
      world.bed,
      isInside ? await taskOn(1, 'client') : null,
      address,
      port,
      STREAM,
    );
    onTestFinished(started.stop);
    return started;
  }

  /** Opens a silent connection to the task on h2 by each way. */
  async function waitingClients(): Promise<Record<string, Client>> {
    const notes = [['open']];
    const answer = await open(entry(), 'https://one.test/stream', { ...trust(), signal: undefined });
    void text(answer).catch(() => notes.push(['ECONNRESET']));
    const clients = {
      vip: await client(true, await vipOf('one')),
      direct: await client(true, (await placed(world.bed, await taskOn(2, 'one'))).address),
      port: await client(true, entry(), '8080'),
      outside: await client(false, entry(), '8080'),
      domain: { notes: () => notes, stop: async () => undefined },
    };
    onTestFinished(() => void answer.destroy());
    await poll(() => lastOf(clients)).toEqual(all('open'));
    return clients;
  }

  beforeEach(async () => {
    for (const name of NAMES) await untilReady(world.bed, name);
    for (const name of NAMES)
      await poll(async () => (await visit(entry(), `https://${name}/`, trust())).status).toBe(200);
  });

  it('by old rules reach no other service after a reboot, and end when the agent is back', async () => {
    const { bed } = world;
    await deploy(bed, 1, 'aa', PRIVATE);
    const addresses = async (service: string) =>
      Promise.all((await running(bed, service)).map(async (one) => (await placed(bed, one)).address));
    const former = [...(await addresses('shop_one')), ...(await addresses('shop_two'))];
    const [clients, vip, from] = [await waitingClients(), await vipOf('one'), await taskOn(1, 'client')];
    await bed.stopAgent(1);
    await bed.kill(2);
    await bed.raise(2);
    await tell(bed.host(3), 'scale', 'aa_admin=6');
    await poll(async () => (await addresses('aa_admin')).filter(Boolean).length).toBe(6);
    expect((await addresses('aa_admin')).filter((address) => former.includes(address))).toEqual([]);
    // The task has its address again, so even the old rules lead to it.
    await poll(async () => (await visit(entry(), 'http://any/', { port: 8080 })).text).toContain('one.1');
    expect((await visit(entry(), 'https://one.test/', trust())).text).toContain('one.1');
    const request = `printf 'GET / HTTP/1.0\\r\\n\\r\\n' | nc -w 9 ${vip} 80`;
    expect(ok(await bed.docker(1, 'exec', from.id, 'sh', '-c', request))).toContain('one.1');
    await bed.startAgent(1);
    await poll(() => lastOf(clients)).toEqual(all('ECONNRESET'));
  });

  it('stay while an agent is down or hangs, and through a short cut', async () => {
    const { bed } = world;
    const clients = await waitingClients();
    await bed.stopAgent(2, 'SIGKILL');
    await sleep(VERDICT_MS);
    await bed.startAgent(2);
    await untilAllAlive(bed);
    bed.freeze(2);
    await sleep(VERDICT_MS);
    bed.thaw(2);
    await bed.stopAgent(1);
    await bed.startAgent(1);
    await untilAllAlive(bed);
    await bed.cut(2);
    await sleep(1_000);
    await bed.heal(2);
    await untilAllAlive(bed);
    expect(lastOf(clients)).toEqual(all('open'));
  });

  it('cannot be ended without raw sockets, and the check of `doctor` says so', async () => {
    const check = `import('${REPO}/agent/drivers/network/tcp-flows.ts').then((it) => it.checkTcpCleanupSupport()).then((lines) => console.log(lines.join()))`;
    const said = async (...before: string[]) => ok(await world.bed.exec(1, [...before, NODE, '-e', check]));
    expect(await said()).toBe('');
    expect(await said('setpriv', '--bounding-set', '-net_raw')).toContain('NET_RAW');
  });

  describe.each(['off', 'on'])('with encryption %s', (setting) => {
    beforeEach(() => tell(world.bed.host(1), 'network', 'encrypt', setting).then(() => undefined));

    it('that begin while a task ends reach another one, or are refused', async () => {
      const { bed } = world;
      const [task, vip] = [await taskOn(2, 'two'), await vipOf('two')];
      const { address } = await placed(bed, task);
      await inNetworkOf(
        bed,
        task,
        `nft 'table ip deaf { chain in { type filter hook input priority 0; tcp dport 80 drop; }; }'`,
      );
      const unanswered = async () =>
        (await bed.exec(1, ['grep', `SYN_SENT.*UNREPLIED. src=${address} `, '/proc/net/nf_conntrack']))
          .stdout;
      const led: Client[] = [];
      for (const [isInside, to, port] of [
        [true, vip, '80'],
        [false, entry(), '8081'],
      ] as const)
        await until(`a connect to ${to} waits`, HEAL_MS, async () => {
          if ((await unanswered()).includes(`dst=${to} `)) return true;
          led.push(await client(isInside, to, port));
          return sleep(500, false);
        });
      const direct = await client(true, address);
      await poll(unanswered).toContain(`dst=${address} `);
      const visits = [1, 2].map(() => visit(entry(), 'https://two.test/', trust()));
      await bed.docker(2, 'kill', task.id);
      await poll(() => led.map(({ notes }) => notes()[0]?.[0])).toEqual(led.map(() => 'open'));
      await poll(() => direct.notes()[0]?.[0]).toBe('ECONNREFUSED');
      expect((await Promise.all(visits)).map(({ status }) => status)).toEqual([200, 200]);
      // A version that is killed twice fails its trial, and with it the next test's deploy.
      await tell(bed.host(1), 'update', '--force', 'shop_two');
    });

    it('that only wait end when the host of their server loses power', async () => {
      const clients = await waitingClients();
      await world.bed.kill(2);
      await poll(() => lastOf(clients)).toEqual(all('ECONNRESET'));
    });
  });
});
