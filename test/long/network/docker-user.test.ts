// Published ports obey the administrator's rules in DOCKER-USER as a port of `docker run -p` does, with an old Docker and a new one.

import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { probeTcp } from '../../../agent/drivers/mesh/probe.ts';
import { type Bed, ok, until, WEB_IMAGE } from '../../hosts/bed.ts';
import { running } from '../../hosts/containers.ts';
import { tell } from '../../hosts/mesh.ts';
import { gatewayOf } from '../../hosts/network.ts';
import { CADDY_IMAGE, prepareCaddyImage } from '../../hosts/public/images.ts';
import { fetchFrom, placed } from '../../hosts/reach.ts';
import * as scene from '../../hosts/scenario.ts';
import { available, setUp } from '../../hosts/setup.ts';
import { load } from '../../hosts/state.ts';
import { installUfw } from '../../hosts/ufw.ts';
import { prepareRelease, startReleasedAgent } from '../upgrade/released.ts';

const tools = await setUp(console.warn, { caddy: 'caddy', python3: 'python3' });
const ready = tools.ok && available().ok && (await prepareRelease()).ok;

const SHOP = `
services:
  one: { image: ${WEB_IMAGE}, ports: ["8081:80"], deploy: { placement: { constraints: [node.hostname == h1] } } }
  two: { image: ${WEB_IMAGE}, ports: ["8082:80"], deploy: { placement: { constraints: [node.hostname == h2] } } }
`;
/** the port of a plain container, and those of tasks on h1 and on h2 */
const PORTS = [8080, 8081, 8082];
const HOSTS = [1, 2];

/** The kind of rules that ufw-docker adds: only ufw's routes and trusted senders may open connections to private addresses. */
const afterRules = (trusted: string): string => `
*filter
:ufw-user-forward - [0:0]
:DOCKER-USER - [0:0]
-A DOCKER-USER -j ufw-user-forward
-A DOCKER-USER -s ${trusted} -j RETURN
-A DOCKER-USER -d 10.0.0.0/8 -p tcp --syn -j DROP
-A DOCKER-USER -d 172.16.0.0/12 -p tcp --syn -j DROP
-A DOCKER-USER -j RETURN
COMMIT
`;

describe.skipIf(!ready)('rules in DOCKER-USER', () => {
  let bed: Bed;
  let client: string;
  /** lets in the hosts, and not this machine */
  let drop: string;

  const sh = async (host: number, script: string): Promise<string> =>
    ok(await bed.exec(host, ['sh', '-ec', script]), script);
  const onAll = (script: string) => Promise.all(HOSTS.map((host) => sh(host, script)));
  const openAt = async (host: number, ports = PORTS): Promise<number[]> => {
    const found = await Promise.all(ports.map((port) => probeTcp(bed.host(host).address, port, 1_500)));
    return ports.filter((_, at) => found[at] === 'open');
  };
  const untilOpen = (ports: number[], hosts = HOSTS) =>
    expect
      .poll(() => Promise.all(hosts.map((host) => openAt(host))), { timeout: scene.HEAL_MS })
      .toEqual(hosts.map(() => ports));
  const expectClosed = async (): Promise<void> =>
    expect(await Promise.all(HOSTS.map((host) => openAt(host)))).toEqual([[], []]);
  const untilContainersTalk = async (): Promise<void> => {
    const [one, two] = await Promise.all(
      ['shop_one', 'shop_two'].map(async (name) => placed(bed, (await running(bed, name))[0]!)),
    );
    await until('h1 reaches h2', scene.HEAL_MS, () => fetchFrom(bed, one!, two!.address));
    await until('h2 reaches h1', scene.HEAL_MS, () => fetchFrom(bed, two!, one!.address));
  };
  const restart = async (...extraFlags: string[]): Promise<void> => {
    for (const host of HOSTS) {
      await bed.stopAgent(host);
      await bed.startAgent(host, { extraFlags });
    }
    await scene.untilAllAlive(bed);
  };

  beforeAll(async () => {
    bed = await scene.mesh('long-docker-user', 2, { oldDocker: [1] });
    const { subnet } = load(bed.name);
    client = gatewayOf(subnet);
    drop = `DOCKER-USER -i eth0 ! -s 10.77.${subnet}.0/25 -j DROP`;
    await prepareCaddyImage(bed);
    await tell(bed.host(1), 'domains', 'set', '--image', CADDY_IMAGE);
    await scene.deploy(bed, 1, 'shop', SHOP);
    await tell(bed.host(1), 'expose', 'shop_one', 'http://shop.test', '--timeout', '3m');
    for (const host of HOSTS) ok(await bed.docker(host, 'run', '--detach', '-p', '8080:80', WEB_IMAGE));
  });
  beforeEach(async () => {
    await onAll('iptables -F DOCKER-USER; iptables -A DOCKER-USER -j RETURN');
    await untilOpen(PORTS);
  });
  afterAll(() => bed?.down());

  it('close the ports at once when inserted, and not the ways between containers', async () => {
    await onAll(`iptables -I ${drop}`);
    await expectClosed();
    await untilContainersTalk();
    expect(await sh(1, 'nft list tables')).toContain('netdev shoal');
  });

  it('have no effect behind the final RETURN, and close the ports when the chain is loaded anew', async () => {
    await onAll(`iptables -A ${drop}`);
    await untilOpen(PORTS);
    await onAll(`iptables -F DOCKER-USER; iptables -A ${drop}`);
    await expectClosed();
    await restart();
    await untilContainersTalk();
    await expectClosed();
  });

  it('close one published port, on the host that has the rule', async () => {
    await sh(1, 'iptables -I DOCKER-USER -i eth0 -p tcp -m conntrack --ctorigdstport 8082 -j DROP');
    await untilOpen([8080, 8081], [1]);
    await untilOpen(PORTS, [2]);
  });

  it('hold after Docker has put the rules of a new network first', async () => {
    await onAll(`iptables -I ${drop}; docker network create other`);
    for (const host of HOSTS)
      await until('our rules follow the jump', scene.HEAL_MS, async () =>
        /-j DOCKER-USER\n.*--comment shoal /.test(await sh(host, 'iptables -S FORWARD')),
      );
    await expectClosed();
  });

  it('do not cut containers off that arrive on the same device, with host-gw', async () => {
    onTestFinished(() => restart());
    await restart('--network', 'host-gw');
    await until('routes are plain', scene.HEAL_MS, async () =>
      (await onAll('ip route show proto 250')).every((routes) => routes.includes('dev eth0')),
    );
    await onAll(`iptables -I ${drop}`);
    await untilContainersTalk();
    await expectClosed();
    expect(await sh(1, 'iptables -S DOCKER-USER')).toMatch(/(?:shoal -j ACCEPT\n.*){2}-j DROP\n.*RETURN$/);
  });

  it('hold after an upgrade from 0.2, which had put its ACCEPT above them', async () => {
    await bed.stopAgent(1);
    await sh(1, `iptables -I ${drop}`);
    await startReleasedAgent(bed, 1);
    await until('0.2 opens the port', scene.HEAL_MS, async () => (await openAt(1, [8081])).length > 0);
    await bed.stopAgent(1);
    await bed.startAgent(1);
    await untilOpen([], [1]);
    expect(await sh(1, 'iptables -S DOCKER-USER')).not.toContain('shoal');
    await expect.poll(() => sh(1, 'ip rule'), { timeout: scene.HEAL_MS }).not.toMatch(/^794[78]:/m);
  });

  it('of ufw-docker close the ports until `ufw route` allows them, also after a reload', async () => {
    await installUfw(bed, 1);
    onTestFinished(async () => void (await sh(1, 'ufw disable')));
    await sh(1, `ufw allow from ${bed.host(2).address}; ufw --force enable`);
    // Published ports ignore ufw's rules for the host itself, as Docker's do. The proxy obeys them.
    await untilOpen(PORTS, [1]);
    expect(await openAt(1, [80])).toEqual([]);
    await sh(1, 'ufw allow 80/tcp');
    await sh(1, `echo '${afterRules('10.128.0.0/9')}' >>/etc/ufw/after.rules; ufw reload`);
    await untilOpen([], [1]);
    expect(await openAt(1, [80])).toEqual([80]);
    await untilContainersTalk();
    await sh(1, `ufw route allow proto tcp from ${client} to any port 80`);
    await untilOpen(PORTS, [1]);
  });
});
