// One overlay network: containers of all hosts reach each other at their own addresses, and others cannot reach them.
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { type Bed, ok, until } from '../../hosts/bed.ts';
import { running } from '../../hosts/containers.ts';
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

/** The rules of ufw once the mesh's ports are open. */
const STRICT = `
iptables -A INPUT -i lo -j ACCEPT
iptables -A INPUT -m conntrack --ctstate ESTABLISHED,RELATED -j ACCEPT
iptables -A INPUT -i eth0 -p tcp --dport 7946 -j ACCEPT
iptables -A INPUT -i eth0 -p udp --dport 7946:7948 -j ACCEPT
iptables -P INPUT DROP`;

/** Blocks forwarding as a Docker does that uses the older flavour of iptables. Not every kernel still has it. */
const LEGACY_DOCKER = `
iptables-legacy -N DOCKER-USER || exit 0
iptables-legacy -I FORWARD -j DOCKER-USER
iptables-legacy -P FORWARD DROP`;

describe.skipIf(!ready.ok)('the overlay network of three hosts', () => {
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

  const startAnew = async (host: number, ...extraFlags: string[]): Promise<void> => {
    await bed.stopAgent(host);
    await bed.startAgent(host, { extraFlags });
  };
  const routesOf = async (host: number): Promise<string> =>
    ok(await bed.exec(host, ['ip', 'route', 'show', 'proto', '250']));
  /** Lists the hosts that the tunnel leads to. */
  const tunnelOf = async (host: number): Promise<string> =>
    ok(await bed.exec(host, ['bridge', 'fdb', 'show', 'dev', 'shoalvx']));

  beforeAll(async () => {
    bed = await scene.mesh('e2e-network', 3);
  });

  beforeEach(async () => {
    await restore(bed, { shop: SHOP, blog: BLOG, club: CLUB });
    for (const service of ['shop_web', 'blog_api', 'blog_gate', 'club_bar'])
      at[service] = await until(`${service} runs on all`, scene.HEAL_MS, async () => {
        const found = await find(service);
        return found.length === 3 ? found : undefined;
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
    expect(web).toHaveLength(3);
    expect(await Promise.all(asked)).toEqual(web.flatMap((from) => web.map(() => from.address)));
  });

  it('leads from a host to containers of others, and from containers out unless their network is internal', async () => {
    const [first, second] = at['shop_web'] ?? [];
    expect(await fetchFromHost(bed, 1, second!.address)).toMatch(/^10\./);
    const pinged = ['ping', '-c', '1', '-W', '2', bed.host(3).address];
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
    expect(found).toEqual(ways.map(([, , isOpen]) => [isOpen, isOpen, isOpen]));
  });

  it("takes a shortcut, except while it would skip a rule of the host's firewall", async () => {
    // Only the server's host takes it.
    const [server, client] = at['shop_web'] ?? [];
    const untilShortcut = (): Promise<unknown> =>
      until('the firewall of h1 sees no packet of a request', scene.HEAL_MS, async () => {
        ok(await bed.exec(1, ['iptables', '-Z', 'FORWARD']));
        const seen = await fetchFrom(bed, client!, server!.address);
        const counts = ok(await bed.exec(1, ['iptables', '-v', '-S', 'FORWARD']));
        return seen === client!.address && !/-c [1-9]/.test(counts);
      });
    await untilShortcut();
    const rule = ['DOCKER-USER', '-d', server!.address, '-p', 'tcp', '-j', 'REJECT'];
    onTestFinished(async () => void (await bed.exec(1, ['iptables', '-D', ...rule])));
    ok(await bed.exec(1, ['iptables', '-I', ...rule]));
    await until(
      'the rule applies',
      scene.HEAL_MS,
      async () => (await fetchFrom(bed, client!, server!.address)) === null,
    );
    ok(await bed.exec(1, ['iptables', '-D', ...rule]));
    await untilShortcut();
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
    expect(await ask(api)).toEqual([api.address, api.address, api.address]);
    expect(await ask(stranger)).toEqual([null, null, null]);
    expect(ok(await bed.shoal(2, 'dns', addresses[0]!))).toMatch(/blog_gate\.h\d on h\d/);
    expect(ok(await bed.shoal(2, 'doctor'))).toContain('addresses of 4 services');
    // The agent restores a table that is missing, but does not look into it.
    onTestFinished(async () => void (await bed.exec(1, ['nft', 'delete', 'table', 'ip', 'shoal-addresses'])));
    await until('the doctor finds the fault', scene.HEAL_MS, async () => {
      await bed.exec(1, ['nft', 'flush', 'chain', 'ip', 'shoal-addresses', 'tasks']);
      const { code, stdout } = await bed.shoal(2, 'doctor');
      return code === 1 && /from h1: .* blog_gate, but not by its address/.test(stdout);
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
    expect(await reached(stranger, web)).toEqual([false, false, false]);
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
    ok(await ping(1_450 - 28));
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
      await startAnew(index);
      // Restart one at a time, as they answer for each other.
      await until('names are known there again', scene.HEAL_MS, async () => {
        const { code } = await bed.shoal(index, 'dns', 'web');
        return code === 0;
      });
    }
    expect(ok(await pinging)).toContain(`${count} packets received`);
    expect(await asking).toEqual({ code: 0, stdout: '', stderr: '' });
    await scene.untilAllAlive(bed);
  });

  it('changes to plain routes when both hosts are set to them', async () => {
    const [first, second] = at['shop_web'] ?? [];
    onTestFinished(async () => void (await Promise.all([1, 2].map((index) => startAnew(index)))));
    await Promise.all([1, 2].map((index) => startAnew(index, '--network', 'host-gw')));
    await until('the route leads straight to the other host', scene.HEAL_MS, async () =>
      (await routesOf(1)).includes(`via ${bed.host(2).address} dev eth0`),
    );
    await until('containers answer by it', scene.HEAL_MS, () => fetchFrom(bed, first!, second!.address));
    await scene.untilAllAlive(bed);
  });

  it('is repaired after a firewall was reloaded or Docker restarted, with either flavour of iptables', async () => {
    const [first, , third] = at['shop_web'] ?? [];
    ok(await bed.exec(3, ['sh', '-c', LEGACY_DOCKER]));
    // Docker's own chains are gone too, and the doctor would go on reporting that.
    onTestFinished(async () => {
      await bed.stopEngine(1);
      await bed.startEngine(1);
    });
    ok(await bed.exec(1, ['sh', '-c', 'nft flush ruleset; ip link delete shoalvx']));
    await until('the other host answers again', scene.HEAL_MS, () => fetchFrom(bed, first!, third!.address));
    await until('stacks are apart again', scene.HEAL_MS, async () => {
      const ways = await reached(at['blog_api']?.[0], at['shop_web']);
      return ways.every((isReached) => !isReached);
    });
    await bed.stopEngine(3, 'SIGKILL');
    await bed.startEngine(3);
    await until('its containers are reached again', scene.HEAL_MS, async () => {
      const web = await find('shop_web');
      return web.length === 3 && (await reached(web[0], web)).every(Boolean);
    });
  });

  it("works with a firewall that lets in only the mesh's own ports", async () => {
    onTestFinished(async () => void ok(await bed.exec(2, ['iptables', '-P', 'INPUT', 'ACCEPT'])));
    ok(await bed.exec(2, ['sh', '-c', STRICT]));
    const [, second] = at['shop_web']!;
    expect(await namesFrom(bed, second!.container, 'web')).toHaveLength(3);
    expect(ok(await bed.shoal(1, 'doctor', '--network'))).toContain('6 paths');
  });

  it('passes the doctor, which finds a blocked tunnel and one that carries less than its MTU', async () => {
    expect(ok(await bed.shoal(1, 'doctor', '--network'))).toContain('6 paths');
    const verdict = async (...dropped: string[]): Promise<string> => {
      const rule = ['INPUT', '-p', 'udp', '--dport', '7948', ...dropped, '-j', 'DROP'];
      ok(await bed.exec(3, ['iptables', '-I', ...rule]));
      const { code, stdout } = await bed.shoal(1, 'doctor', '--network');
      ok(await bed.exec(3, ['iptables', '-D', ...rule]));
      expect(code).toBe(1);
      return stdout;
    };
    expect(await verdict()).toContain('h1 -> h3: containers of h3 cannot be reached: allow UDP 7948');
    expect(await verdict('-m', 'length', '--length', '1450:65535')).toContain(
      'h1 -> h3: large packets to containers of h3 are lost',
    );
  });

  it('forgets a host that fails, and includes it again when it returns', async () => {
    const { address } = bed.host(3);
    expect(await tunnelOf(1)).toContain(address);
    await bed.kill(3);
    await until('nothing leads there', scene.HEAL_MS, async () => !(await tunnelOf(1)).includes(address));
    await bed.raise(3);
    await scene.untilAllAlive(bed);
    await until('its new container answers', scene.HEAL_MS, async () => {
      const web = await find('shop_web');
      return web.length === 3 && (await reached(web[0], web)).every(Boolean);
    });
  });

  it('leaves no trace on a host that left the mesh once no container uses it, and reaches one that joins', async () => {
    expect(await traces(bed, 3)).not.toEqual([]);
    ok(await bed.shoal(3, 'leave', '--keep'));
    expect(await traces(bed, 3)).not.toEqual([]);
    const kept = ok(await bed.docker(3, 'ps', '--quiet', '--filter', 'label=shoal.claim'));
    ok(await bed.docker(3, 'rm', '--force', ...kept.split('\n')));
    ok(await bed.shoal(3, 'leave'));
    expect(await traces(bed, 3)).toEqual([]);
    const invite =
      ok(await bed.shoal(1, 'invite'))
        .split('\n')
        .at(-1) ?? '';
    ok(await bed.shoal(3, 'join', invite));
    await until('its first container answers', scene.HEAL_MS, async () => {
      const web = await find('shop_web');
      return web.length === 3 && (await reached(web[0], web)).every(Boolean);
    });
  });
});
