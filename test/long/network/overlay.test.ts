// One overlay network: containers of all hosts reach each other at their own addresses, and others cannot
// reach them.

import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { type Bed, ok, until } from '../../hosts/bed.ts';
import { running } from '../../hosts/containers.ts';
import { doctorAt, faultsOf, warningsAt } from '../../hosts/findings.ts';
import { tell } from '../../hosts/mesh.ts';
import {
  fetchFrom,
  fetchFromHost,
  fromOutside,
  namesFrom,
  type Placed,
  placed,
  traces,
} from '../../hosts/reach.ts';
import { restore } from '../../hosts/restore.ts';
import * as scene from '../../hosts/scenario.ts';
import { available } from '../../hosts/setup.ts';
import { countMarksBetween } from '../../hosts/wire.ts';

const ready = available();

const SHOP = `
services:
  web: { image: shoal/web:test, deploy: { mode: global } }
`;
const BLOG = `
services:
  api: { image: shoal/web:test, deploy: { mode: global } }
  gate: { image: shoal/web:test, deploy: { mode: global }, networks: { default: , plaza: { aliases: [door] } } }
networks: { plaza: { external: true } }
`;
const CLUB = `
services:
  bar: { image: shoal/web:test, deploy: { mode: global }, networks: [plaza] }
networks: { plaza: { name: plaza, internal: true } }
`;

const GATE = `
services:
  gate:
    image: shoal/web:test
    ports: [{ target: 80, published: 9090, mode: host }]
    deploy: { placement: { constraints: ["node.hostname == h1"] } }
`;

/** At its stop signal, each app saves its last work. */
const SAVING = `
services:
  db:
    image: shoal/busybox:test
    command: nc -ll -p 7000 -e sh -c 'head -n 1 >>/rows'
    init: true
    deploy: { placement: { constraints: ["node.hostname == h1"] } }
  app:
    image: shoal/busybox:test
    command: sh -c 'save() { echo $$1 | nc -w 5 db 7000; }; trap "sleep 2; save last; exit" TERM; until save first; do sleep 1; done; sleep 99999 & wait'
    deploy: { mode: global }
`;

/** A strict nftables firewall, which lets in only the hosts themselves. */
const STRICT_NFT = `
table inet guard {
  chain input {
    type filter hook input priority 0; policy drop;
    iif lo accept
    ct state established,related accept
    iifname eth0 tcp dport { 22, 7946 } accept
    iifname eth0 udp dport 7946-7947 accept
  }
  chain forward { type filter hook forward priority 0; policy drop; }
}`;

/** The rules of ufw once the mesh's ports are open. */
const STRICT = `
iptables -A INPUT -i lo -j ACCEPT
iptables -A INPUT -m conntrack --ctstate ESTABLISHED,RELATED -j ACCEPT
iptables -A INPUT -i eth0 -p tcp --dport 7946 -j ACCEPT
iptables -A INPUT -i eth0 -p udp --dport 7946:7949 -j ACCEPT
iptables -P INPUT DROP`;

/**
 * Blocks forwarding as a Docker does that uses the older flavour of iptables. Not every kernel still has it.
 */
const LEGACY_DOCKER = `
iptables-legacy -N DOCKER-USER || exit 0
iptables-legacy -I FORWARD -j DOCKER-USER
iptables-legacy -P FORWARD DROP`;

describe.skipIf(!ready.ok)('the overlay network of two hosts', () => {
  let bed: Bed;
  /** containers by service, in the order of their hosts */
  const at: Record<string, Placed[]> = {};

  const find = async (service: string): Promise<Placed[]> => {
    const found = await running(bed, service);
    return Promise.all(found.toSorted((a, b) => a.host - b.host).map((one) => placed(bed, one)));
  };
  /** Tells for each host whether a container reaches the one there. */
  const reached = async (from: Placed | undefined, to: Placed[] = []): Promise<boolean[]> =>
    Promise.all(
      to.map(async ({ address }) => from !== undefined && (await fetchFrom(bed, from, address)) !== null),
    );

  const poll = <T>(read: () => Promise<T>) => expect.poll(read, { timeout: scene.HEAL_MS, interval: 1_000 });
  const checkNetwork = () => doctorAt(bed.host(1), '--network');
  const untilWebIsReached = (): Promise<boolean> =>
    until('the containers of both hosts answer', scene.HEAL_MS, async () => {
      const web = await find('shop_web');
      return web.length === 2 && (await reached(web[0], web)).every(Boolean);
    });
  /** Lists the hosts that the tunnel leads to. */
  const tunnelOf = async (host: number): Promise<string> =>
    ok(await bed.exec(host, ['wg', 'show', 'shoalwg', 'endpoints']));
  async function turnEncryptionOff(): Promise<void> {
    await tell(bed.host(1), 'network', 'encrypt', 'off');
    onTestFinished(async () => void (await tell(bed.host(1), 'network', 'encrypt', 'on')));
    // The kernels follow a moment after the leases.
    for (const host of [1, 2])
      await poll(async () => ok(await bed.exec(host, ['ip', 'route']))).not.toContain('shoalwg');
  }

  beforeAll(async () => {
    bed = await scene.mesh('e2e-network', 2, { isEncrypted: true });
  });

  beforeEach(async () => {
    await restore(bed, { shop: SHOP, blog: BLOG, club: CLUB });
    for (const service of ['shop_web', 'blog_api', 'blog_gate', 'club_bar'])
      at[service] = await until(`${service} runs on all`, scene.HEAL_MS, async () => {
        const found = await find(service);
        return found.length === 2 ? found : undefined;
      });
    const [from] = at['shop_web'] ?? [];
    await until('all are reached', scene.HEAL_MS, async () =>
      (await reached(from, at['shop_web'])).every(Boolean),
    );
  });

  afterAll(() => bed?.down());

  it('leads from every container of a stack to every other, which sees its address', async () => {
    const web = at['shop_web'] ?? [];
    const asked = web.flatMap((from) => web.map((to) => fetchFrom(bed, from, to.address)));
    expect(web).toHaveLength(2);
    expect(await Promise.all(asked)).toEqual(web.flatMap((from) => web.map(() => from.address)));
  });

  it('shows nothing of their requests on the wire', async () => {
    expect(await countMarksBetween(bed, at['shop_web']!)).toBe(0);
  });

  it('lets the containers of a removed service save their work, on the same host and on another', async () => {
    await scene.deploy(bed, 1, 'saving', SAVING);
    const [db] = await running(bed, 'saving_db');
    const rows = async () => (await bed.docker(1, 'exec', db!.id, 'cat', '/rows')).stdout.split('\n');
    await poll(rows).toEqual(['first', 'first', '']);
    await tell(bed.host(1), 'service', 'rm', 'saving_app');
    await poll(() => running(bed, 'saving_app')).toEqual([]);
    expect(await rows()).toEqual(['first', 'first', 'last', 'last', '']);
  });

  it('leads from a host to containers of others, and from containers out unless their network is internal', async () => {
    const [first, second] = at['shop_web'] ?? [];
    expect(await fetchFromHost(bed, 1, second!.address)).toMatch(/^10\./);
    const pinged = ['ping', '-c', '1', '-W', '2', bed.host(2).address];
    ok(await bed.docker(1, 'exec', first!.container.id, ...pinged));
    const { code } = await bed.docker(1, 'exec', at['club_bar']![0]!.container.id, ...pinged);
    expect(code).not.toBe(0);
  });

  it('keeps stacks apart, on one host and between hosts, unless they share a network', async () => {
    const [api, gate] = [at['blog_api']?.[0], at['blog_gate']?.[0]];
    const ways = [
      [api, 'blog_gate', true],
      [api, 'shop_web', false],
      [api, 'club_bar', false],
      [gate, 'club_bar', true],
    ] as const;
    const found = await Promise.all(ways.map(([from, to]) => reached(from, at[to])));
    expect(found).toEqual(ways.map(([, , isOpen]) => [isOpen, isOpen]));
  });

  it("takes a shortcut, except while it would skip a rule of the host's firewall, which the doctor names", async () => {
    // Only the server's host takes it, and only in a plain network.
    await turnEncryptionOff();
    const [server, client] = at['shop_web'] ?? [];
    const untilShortcut = (): Promise<unknown> =>
      until('the firewall of h1 sees no packet of a request', scene.HEAL_MS, async () => {
        ok(await bed.exec(1, ['iptables', '-Z', 'FORWARD']));
        const seen = await fetchFrom(bed, client!, server!.address);
        const counts = ok(await bed.exec(1, ['iptables', '-v', '-S', 'FORWARD']));
        return seen === client!.address && !/-c [1-9]/.test(counts);
      });
    const advice = async (): Promise<string> => (await checkNetwork()).advice.join();
    await untilShortcut();
    const rule = ['DOCKER-USER', '-d', server!.address, '-p', 'tcp', '-j', 'REJECT'];
    onTestFinished(async () => void (await bed.exec(1, ['iptables', '-D', ...rule])));
    ok(await bed.exec(1, ['iptables', '-I', ...rule]));
    await until(
      'the rule applies',
      scene.HEAL_MS,
      async () => (await fetchFrom(bed, client!, server!.address)) === null,
    );
    await poll(advice).toMatch(/h1.*ip filter FORWARD/);
    ok(await bed.exec(1, ['iptables', '-D', ...rule]));
    await untilShortcut();
    await poll(advice).not.toContain('FORWARD');
  });

  it('gives names only to containers that may reach the services', async () => {
    const [api, bar] = [at['blog_api']![0]!, at['club_bar']![0]!];
    const gates = at['blog_gate']!.map(({ address }) => address).toSorted();
    expect(await namesFrom(bed, api.container, 'tasks.gate')).toEqual(gates);
    expect(await namesFrom(bed, api.container, 'web')).toEqual([]);
    expect(await namesFrom(bed, bar.container, 'tasks.door')).toEqual(gates);
    expect(await namesFrom(bed, bar.container, 'api')).toEqual([]);
  });

  it('leads the addresses of a service to its tasks, for their networks only, and the doctor tries them', async () => {
    const [api, stranger] = [at['blog_api']![0]!, at['shop_web']![0]!];
    const addresses = await namesFrom(bed, api.container, 'gate');
    const ask = (from: Placed) => Promise.all(addresses.map((address) => fetchFrom(bed, from, address)));
    expect(await ask(api)).toEqual([api.address, api.address]);
    expect(await ask(stranger)).toEqual([null, null]);
    const { data } = JSON.parse(await tell(bed.host(2), 'dns', '--json', addresses[0]!));
    expect(data.service.name).toBe('blog_gate');
    expect(await doctorAt(bed.host(2))).toMatchObject({ code: 0, entry: { addresses: 4 } });
    // The agent restores a table that is missing, but does not look into it.
    onTestFinished(async () => void (await bed.exec(1, ['nft', 'delete', 'table', 'ip', 'shoal-addresses'])));
    await until('the doctor finds the fault', scene.HEAL_MS, async () => {
      await bed.exec(1, ['nft', 'flush', 'chain', 'ip', 'shoal-addresses', 'tasks']);
      const { code, entry } = await doctorAt(bed.host(2));
      return code === 1 && entry?.faults.some((fault) => /h1.*blog_gate/.test(fault));
    });
  });

  it("leaves Docker's own names to Docker, and gives the mesh's names on other networks too", async () => {
    const run = ['run', '--detach', '--network', 'own', '--dns', '169.254.20.10', '--dns-opt', 'ndots:2'];
    ok(await bed.docker(1, 'network', 'create', 'own'));
    const friend = ['--name', 'friend', '--network-alias', 'pal', 'shoal/busybox:test'];
    const id = ok(await bed.docker(1, ...run, ...friend));
    const own = await placed(bed, { ...at['shop_web']![0]!.container, id });
    for (const name of ['friend', 'pal'])
      expect(await namesFrom(bed, own.container, name)).toEqual([own.address]);
    expect(await namesFrom(bed, own.container, 'h2.hosts.shoal.internal')).toEqual([bed.host(2).address]);
  });

  it('is closed to containers of other networks, and to outsiders that have a route', async () => {
    const id = ok(await bed.docker(1, 'run', '--detach', '--name', 'stranger', 'shoal/busybox:test'));
    const web = at['shop_web'] ?? [];
    const stranger = { address: '', container: { ...web[0]!.container, id } };
    expect(await reached(stranger, web)).toEqual([false, false]);
    // Without Docker's own policy, only our rules protect the containers.
    ok(await bed.exec(2, ['iptables', '-P', 'FORWARD', 'ACCEPT']));
    const { address } = web[1]!;
    expect(await fromOutside(bed, 2, address)).toBe('timeout');
    // The agent may restore the table before this notices.
    await until('it is open without it', scene.HEAL_MS, async () => {
      await bed.exec(2, ['nft', 'delete', 'table', 'ip', 'shoal']);
      return (await fromOutside(bed, 2, address)) === 'open';
    });
  });

  it('carries packets as large as its MTU says, and tells senders of larger ones', async () => {
    const [first, second] = at['shop_web'] ?? [];
    const ping = (bytes: number) =>
      bed.docker(
        1,
        'exec',
        first!.container.id,
        'ping',
        '-c',
        '1',
        '-W',
        '2',
        '-s',
        `${bytes}`,
        second!.address,
      );
    ok(await ping(1_440 - 28));
    ok(await ping(4_000));
  });

  it('loses no packet and no name while the agents of both ends restart', async () => {
    const [first, second] = at['shop_web'] ?? [];
    const count = 80;
    const args = ['-c', `${count}`, '-i', '0.1', '-W', '1', '-q', second!.address];
    const pinging = bed.docker(1, 'exec', first!.container.id, 'ping', ...args);
    const ask = `for at in $(seq ${count}); do lookup web >/dev/null || echo missed; sleep 0.1; done`;
    const asking = bed.docker(1, 'exec', first!.container.id, 'sh', '-c', ask);
    for (const index of [1, 2]) {
      await bed.stopAgent(index);
      await bed.startAgent(index);
      // Restart one at a time, as they answer for each other.
      await until('names are known there again', scene.HEAL_MS, async () => {
        const { code } = await scene.cli(bed.host(index), 'dns', 'web');
        return code === 0;
      });
    }
    expect(ok(await pinging)).toContain(`${count} packets received`);
    expect(await asking).toEqual({ code: 0, stdout: '', stderr: '' });
    await scene.untilAllAlive(bed);
  });

  it('is open again after the commands that the doctor prints for a firewall that blocks DNS', async () => {
    onTestFinished(async () => void (await bed.exec(2, ['nft', 'delete', 'table', 'inet', 'guard'])));
    ok(await bed.exec(2, ['nft', '-f', '-'], { input: STRICT_NFT }));
    await poll(async () => (await warningsAt(bed.host(2))).join()).toContain('nft insert');
    await until('nothing is left to open', scene.HEAL_MS, async () => {
      const checkup = await doctorAt(bed.host(1));
      const commands = faultsOf(checkup, 'h2').flatMap((fault) => /nft insert .*$/.exec(fault)?.[0] ?? []);
      for (const command of commands) ok(await bed.exec(2, ['sh', '-c', command]));
      return checkup.code === 0;
    });
    expect(await namesFrom(bed, at['shop_web']![1]!.container, 'web')).toHaveLength(2);
  });

  it("is repaired after a firewall was reloaded, and the loss of Docker's chains is reported until Docker restarts", async () => {
    const [first, second] = at['shop_web'] ?? [];
    ok(await bed.exec(1, ['sh', '-c', 'nft flush ruleset; ip link delete shoalvx']));
    await until('the other host answers again', scene.HEAL_MS, () => fetchFrom(bed, first!, second!.address));
    await poll(() => reached(at['blog_api']?.[0], at['shop_web'])).toEqual([false, false]);

    const remedy = 'systemctl restart docker';
    const gate = async () =>
      (await scene.tasksAt(bed.host(2))).find(({ service }) => service === 'gate_gate');
    await scene.deploy(bed, 1, 'gate', GATE, '--detach');
    await poll(async () => (await gate())?.message).toContain(remedy);
    const advised = async () =>
      faultsOf(await checkNetwork(), 'h1').filter((fault) => fault.includes(remedy));
    await poll(advised).toHaveLength(1);
    // A policy that drops makes the fault worse, and the doctor says something else.
    const [harmless] = await advised();
    ok(await bed.exec(1, ['iptables', '-P', 'FORWARD', 'DROP']));
    await poll(advised).toEqual([expect.not.stringContaining(harmless!)]);

    await bed.stopEngine(1);
    await bed.startEngine(1);
    await poll(async () => (await gate())?.state).toBe('running');
    await poll(checkNetwork).toMatchObject({ code: 0 });
  });

  it('is repaired after Docker has crashed, also beside the older flavour of iptables', async () => {
    ok(await bed.exec(2, ['sh', '-c', LEGACY_DOCKER]));
    await bed.stopEngine(2, 'SIGKILL');
    await bed.startEngine(2);
    await untilWebIsReached();
  });

  it("works with a firewall that lets in only the mesh's own ports", async () => {
    onTestFinished(async () => void ok(await bed.exec(2, ['iptables', '-P', 'INPUT', 'ACCEPT'])));
    ok(await bed.exec(2, ['sh', '-c', STRICT]));
    const [, second] = at['shop_web']!;
    expect(await namesFrom(bed, second!.container, 'web')).toHaveLength(2);
    const works = { fault: null, overlayMs: expect.any(Number) };
    expect(await checkNetwork()).toMatchObject({ code: 0, pairs: [works, works] });
  });

  it('is checked by the doctor, which finds a blocked tunnel and one that carries less than its MTU', async () => {
    await turnEncryptionOff();
    const faultWith = async (...dropped: string[]) => {
      const rule = ['INPUT', '-p', 'udp', '--dport', '7948', ...dropped, '-j', 'DROP'];
      ok(await bed.exec(2, ['iptables', '-I', ...rule]));
      const { code, pairs } = await checkNetwork();
      ok(await bed.exec(2, ['iptables', '-D', ...rule]));
      expect(code).toBe(1);
      return pairs.find(({ from }) => from === 'h1')?.fault;
    };
    expect(await faultWith()).toContain('7948');
    expect(await faultWith('-m', 'length', '--length', '1450:65535')).toContain('--mtu');
  });

  it('forgets a host that fails, and includes it again when it returns', async () => {
    const { address } = bed.host(2);
    expect(await tunnelOf(1)).toContain(address);
    await bed.kill(2);
    await poll(() => tunnelOf(1)).not.toContain(address);
    await bed.raise(2);
    await scene.untilAllAlive(bed);
    await untilWebIsReached();
  });

  it('leaves no trace on a host that left the mesh once no container uses it, and reaches one that joins', async () => {
    await tell(bed.host(2), 'leave', '--keep', '--yes');
    expect(await traces(bed, 2)).not.toEqual([]);
    const kept = ok(await bed.docker(2, 'ps', '--quiet', '--filter', 'label=shoal.claim'));
    ok(await bed.docker(2, 'rm', '--force', ...kept.split('\n')));
    ok(await bed.shoal(2, 'leave'));
    expect(await traces(bed, 2)).toEqual([]);
    await tell(bed.host(2), 'join', await tell(bed.host(1), 'invite'));
    await untilWebIsReached();
  });
});
