// Published ports: each host answers for a task anywhere, the task sees the client's own address, and some
// ports answer IPv6 clients.

import { createSocket } from 'node:dgram';
import { writeFileSync } from 'node:fs';
import { get } from 'node:http';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { probeTcp } from '../../../agent/drivers/mesh/probe.ts';
import type { ServiceDeployPlan } from '../../../protocol/base/contract/api.ts';
import { type Bed, type Host, ok, until } from '../../hosts/bed.ts';
import { running } from '../../hosts/containers.ts';
import { tell } from '../../hosts/mesh.ts';
import { gatewayOf } from '../../hosts/network.ts';
import { fetchFrom, fetchFromHost } from '../../hosts/reach.ts';
import { restore } from '../../hosts/restore.ts';
import * as scene from '../../hosts/scenario.ts';
import { available } from '../../hosts/setup.ts';
import { load } from '../../hosts/state.ts';

const ready = available();

const SHOP = (colour: string, replicas = 1) => `
services:
  web:
    image: shoal/web:test
    environment: { COLOUR: ${colour} }
    ports: ["80:80"]
    deploy: { replicas: ${replicas} }
  visitor: { image: shoal/web:test, deploy: { mode: global } }
  clock:
    image: shoal/busybox:test
    command: [datagrams, "123"]
    ports: ["1123:123/udp"]
    networks: [time]
networks: { time: }
`;

const ON_H2 = 'deploy: { placement: { constraints: ["node.hostname == h2"] } }';
const WEB = `
services:
  web:
    image: shoal/web:test
    ${ON_H2}
    ports:
      - "[::]:9100:80"
      - "0.0.0.0:9101:80"
      - "[::]:9101:80"
      - { target: 80, published: 9102, mode: host }
      - { target: 80, published: 9103, mode: host, host_ip: 0.0.0.0 }
      - "[::1]:9104:80"
      - { target: 80, published: 9105, mode: ingress }
  six: { image: shoal/web:test, ports: ["[::]:9106:80"], ${ON_H2} }
`;
const ECHO = `
services:
  echo:
    image: shoal/busybox:test
    init: true
    command: [datagrams, "5000"]
    ports: [{ target: 5000, published: 5000, protocol: udp, mode: ingress }]
    ${ON_H2}
`;
const LIBRARY = (mode = '') => `
services:
  library: { image: shoal/web:test, ports: [{ target: 80, published: 8096, ${mode} }], ${ON_H2} }
`;
const ipv6Of = (host: number): string => `2001:db8::${host}`;

/** Asks a host's port 80 who the client is, from this machine. `from`: the client's port. Null: no answer. */
const clientAt = ({ address }: Pick<Host, 'address'>, from?: number): Promise<string | null> =>
  new Promise((resolve) => {
    const options = {
      host: address,
      path: '/cgi-bin/client',
      agent: false,
      timeout: scene.HEAL_MS,
      localPort: from,
    };
    const asked = get(options, (response) => {
      let text = '';
      response.setEncoding('utf8').on('data', (part: string) => {
        text += part;
      });
      response.on('end', () => resolve(/[\d.]{7,}/.exec(text)?.[0] ?? null)).on('error', () => resolve(null));
    });
    asked.on('timeout', () => asked.destroy()).on('error', () => resolve(null));
  });

/** Does the same by UDP, and repeats the question, since datagrams may be lost. */
async function datagramAt({ address }: Pick<Host, 'address'>, port = 1123): Promise<string> {
  const socket = createSocket('udp4');
  let answer = '';
  socket.on('message', (text) => {
    answer = String(text);
  });
  try {
    return await until(`an answer of ${address}`, scene.HEAL_MS, () => {
      socket.send('who am I?', port, address);
      return answer;
    });
  } finally {
    socket.close();
  }
}

/** Keeps asking all these hosts, with a new connection each time. */
function startAsking(hosts: readonly Host[]) {
  let isOver = false;
  const told = { asked: 0, failed: [] as string[] };
  const ask = async (host: Host): Promise<void> => {
    while (!isOver) {
      if ((await clientAt(host)) === null) told.failed.push(host.name);
      told.asked += 1;
      await pause(50);
    }
  };
  const ended = Promise.all(hosts.map(ask));
  return {
    stop: async () => {
      isOver = true;
      await ended;
      return told;
    },
  };
}

describe.skipIf(!ready.ok)('a published port', () => {
  let bed: Bed;
  let client: string;

  const poll = <T>(read: () => Promise<T>) => expect.poll(read, { timeout: scene.HEAL_MS, interval: 500 });
  const everywhere = (): Promise<(string | null)[]> => Promise.all(bed.hosts().map((host) => clientAt(host)));

  beforeAll(async () => {
    bed = await scene.mesh('e2e-ports', 3, { isEncrypted: true });
    client = gatewayOf(load(bed.name).subnet);
    for (const host of [1, 2])
      ok(await bed.exec(host, ['ip', 'address', 'add', `${ipv6Of(host)}/64`, 'dev', 'eth0', 'nodad']));
  });

  beforeEach(async () => {
    await restore(bed, { shop: SHOP('red') });
    await until('all hosts answer', scene.HEAL_MS, async () => (await everywhere()).every(Boolean));
  });

  afterAll(() => bed?.down());

  it('answers by TCP and UDP, and the task sees the address of the client', async () => {
    const all = [client, client, client];
    expect(await running(bed, 'shop_web')).toHaveLength(1);
    expect(await everywhere()).toEqual(all);
    expect(await Promise.all(bed.hosts().map((host) => datagramAt(host)))).toEqual(all);
    // The same port of the client may come by all hosts at once.
    expect(await Promise.all(bed.hosts().map((host) => clientAt(host, 41_000)))).toEqual(all);
  });

  it('answers again soon after a reload of the kernel settings has made rp_filter strict', async () => {
    const setAll = async (value: number) => {
      const line = `for file in /proc/sys/net/ipv4/conf/*/rp_filter; do echo ${value} >$file; done`;
      for (const { index } of bed.hosts()) ok(await bed.exec(index, ['sh', '-c', line]));
    };
    // A change of links or rules would also loosen it, and those of the last deploy take a moment.
    await pause(10_000);
    onTestFinished(() => setAll(0));
    await setAll(1);
    for (const host of bed.hosts()) expect(await clientAt(host)).not.toBeNull();
  });

  it('answers the hosts themselves, by 127.0.0.1 too, and the task itself', async () => {
    for (const { index } of bed.hosts())
      expect(await fetchFromHost(bed, index, '127.0.0.1')).toMatch(/^10\./);
    const [web] = await running(bed, 'shop_web');
    const { address } = bed.host(web!.host);
    const ask = `printf 'GET / HTTP/1.0\\r\\n\\r\\n' | busybox nc -w 5 ${address} 80`;
    expect(ok(await bed.docker(web!.host, 'exec', web!.id, 'sh', '-c', ask))).toContain('shoal web');
  });

  it("answers containers of the task's own stack, whose other packets take the shortcut", async () => {
    // Only a plain network has the shortcut.
    await tell(bed.host(1), 'network', 'encrypt', 'off');
    onTestFinished(async () => void (await tell(bed.host(1), 'network', 'encrypt', 'on')));
    const visitors = await running(bed, 'shop_visitor');
    expect(visitors).toHaveLength(3);
    for (const container of visitors) {
      const { index, address } = bed.host(container.host);
      await until('the shortcut leads to other hosts', scene.HEAL_MS, async () => {
        const { stdout } = await bed.exec(index, ['nft', 'list', 'table', 'netdev', 'shoal']);
        return /set circle\d+ \{[^}]*elements/.test(stdout);
      });
      expect(await fetchFrom(bed, { container, address: '' }, address)).toMatch(/^10\./);
    }
  });

  it('loses no request while tasks are added, replaced and taken away', async () => {
    const asking = startAsking(bed.hosts());
    await scene.deploy(bed, 1, 'shop', SHOP('red', 2));
    await scene.deploy(bed, 2, 'shop', SHOP('blue', 2));
    await scene.deploy(bed, 3, 'shop', SHOP('blue', 1));
    await until('one task is left', scene.HEAL_MS, async () => (await running(bed, 'shop_web')).length === 1);
    const { asked, failed } = await asking.stop();
    expect(asked).toBeGreaterThan(30);
    expect(failed).toEqual([]);
  });

  it('loses no request in a failed and a good release that change the container port', async () => {
    const moved = SHOP('red, PORT: 8000', 2).replace('"80:80"]', '"80:8000"]');
    const crashing = moved.replace('8000"]', '8000"]\n    entrypoint: [sh, -c, "exit 1"]');
    const asking = startAsking(bed.hosts());
    onTestFinished(async () => void (await asking.stop()));
    await expect(scene.deploy(bed, 1, 'shop', crashing)).rejects.toThrow(/shop_web/);
    await scene.deploy(bed, 1, 'shop', moved);
    const { asked, failed } = await asking.stop();
    expect(asked).toBeGreaterThan(30);
    expect(failed).toEqual([]);
  });

  it('is not taken from another program, which every host names', async () => {
    const compose = 'services:\n  late: { image: shoal/web:test, ports: ["8081:80"] }\n';
    const listen = 'busybox nc -l -p 8081 >/dev/null 2>&1 & echo $!';
    const pid = ok(await bed.exec(2, ['sh', '-c', listen]));
    onTestFinished(async () => void (await bed.exec(2, ['kill', pid])));
    await scene.deploy(bed, 1, 'late', compose);
    const shutPorts = async () =>
      (await scene.servicesAt(bed.host(1))).flatMap(({ shutPorts = [] }) => shutPorts);
    await poll(shutPorts).toEqual([expect.stringMatching(`h2.*8081.*busybox.*${pid}`)]);
    ok(await bed.exec(2, ['kill', pid]));
    await poll(shutPorts).toEqual([]);
  });

  it('may be 53, while service names still resolve', async () => {
    const ports = ['53:53/udp', '53:80/tcp'];
    const dns = { image: 'shoal/web:test', command: ['sh', '-c', 'datagrams 53 & exec /serve'], ports };
    await scene.deploy(bed, 1, 'blocker', JSON.stringify({ services: { dns } }));
    const dig = async (host: number, server: string, flag: string) =>
      (await bed.exec(host, ['dig', '+short', '+tries=1', flag, `@${server}`, 'web.shop.shoal.internal']))
        .stdout;
    for (const host of [1, 2, 3]) {
      // The agent of a test host serves DNS at the host's first address too, and keeps that one.
      const own = bed.host(host).address;
      const address = own.replace(/\d+$/, String(200 + host));
      ok(await bed.exec(host, ['ip', 'address', 'add', `${address}/32`, 'dev', 'eth0']));
      onTestFinished(
        async () => void (await bed.exec(host, ['ip', 'address', 'del', `${address}/32`, 'dev', 'eth0'])),
      );
      expect(await datagramAt({ address }, 53)).toContain(client);
      expect(await probeTcp(address, 53, scene.HEAL_MS)).toBe('open');
      for (const server of ['169.254.20.10', '127.0.20.10', own])
        for (const flag of ['+notcp', '+tcp']) expect(await dig(host, server, flag)).toMatch(/^\d+\.\d+\./);
    }
    const [visitor] = await running(bed, 'shop_visitor');
    const page = ['exec', visitor!.name, 'wget', '-qO-', 'http://web/cgi-bin/client'];
    expect(ok(await bed.docker(visitor!.host, ...page))).toMatch(/\d+\.\d+\./);
  });

  it('fails the deploy that adds it if no host can open it', async () => {
    const listen = 'busybox nc -l -p 8082 >/dev/null 2>&1 & echo $!';
    for (const host of [1, 2, 3]) {
      const pid = ok(await bed.exec(host, ['sh', '-c', listen]));
      onTestFinished(async () => void (await bed.exec(host, ['kill', pid])));
    }
    const compose = 'services:\n  web: { image: shoal/web:test, ports: ["8082:80"] }\n';
    await expect(scene.deploy(bed, 1, 'shut', compose)).rejects.toThrow(
      /no host can open port 8082.*busybox/,
    );
    await scene.deploy(bed, 1, 'shut', compose);
  });

  it('obeys a DROP in DOCKER-USER that was there before the agent started', async () => {
    const [web] = await running(bed, 'shop_web');
    const hosts = [bed.host(web!.host), bed.host((web!.host % 3) + 1)];
    const rule = ['DOCKER-USER', '-i', 'eth0', '-s', client, '-j', 'DROP'];
    const boot = async ({ index }: Host): Promise<void> => {
      await bed.stopAgent(index);
      const unload = `iptables -S | sed -n 's/^-A \\(.*--comment shoal .*\\)/iptables -D \\1/p' | sh -e`;
      ok(await bed.exec(index, ['sh', '-c', `${unload}; nft delete table ip shoal-ports`]));
      ok(await bed.exec(index, ['iptables', '-I', ...rule]));
      onTestFinished(async () => void (await bed.exec(index, ['iptables', '-D', ...rule])));
      await bed.startAgent(index);
      await until('the port is open again', scene.HEAL_MS, () => fetchFromHost(bed, index, '127.0.0.1'));
    };
    for (const host of hosts) await boot(host);
    const probes = hosts.map(({ address }) => probeTcp(address, 80, 1_500));
    expect(await Promise.all(probes)).toEqual(['timeout', 'timeout']);
    for (const { index } of hosts) ok(await bed.exec(index, ['iptables', '-D', ...rule]));
    expect(await everywhere()).toEqual([client, client, client]);
  });

  /** Lists those of the ports that answer a client on this host. */
  async function answering(from: number, address: string, ports: number[]): Promise<number[]> {
    const ask = `printf 'GET / HTTP/1.0\\r\\nHost: six.test\\r\\n\\r\\n' | busybox nc -w 5 "$0" "$1"`;
    const answers = await Promise.all(
      ports.map((port) => bed.exec(from, ['sh', '-c', ask, address, `${port}`])),
    );
    return ports.filter((_, at) => answers[at]?.stdout.includes('shoal web'));
  }

  it('answers the families that the file names, obeys ip6tables, and a deploy names those without IPv6', async () => {
    const file = join(bed.host(1).dir, 'web.yml');
    writeFileSync(file, WEB);
    const notesOfDryRun = async (): Promise<string> => {
      const { data } = JSON.parse(await tell(bed.host(1), 'deploy', '--dry-run', '--json', '-f', file, 's'));
      return (data as ServiceDeployPlan[]).flatMap(({ notes = [] }) => notes).join('\n');
    };
    await poll(notesOfDryRun).toMatch(/h1, h2 .*9105/);
    await scene.deploy(bed, 1, 's', WEB);

    const all = [9100, 9101, 9102, 9103, 9104, 9105, 9106];
    await poll(() => answering(1, bed.host(2).address, all)).toEqual([9101, 9102, 9103, 9105]);
    expect(await answering(1, ipv6Of(2), all)).toEqual([9100, 9101, 9102, 9106]);
    expect(await answering(2, '::1', [9100, 9104])).toEqual([9100, 9104]);
    expect(await answering(2, bed.host(1).address, all)).toEqual([9105]);
    const shown = (await scene.tasksAt(bed.host(1))).flatMap(({ ports }) => ports);
    expect(shown).toContain('[::]:9106->80/tcp');

    ok(await bed.exec(2, ['ip6tables', '-I', 'INPUT', '-p', 'tcp', '--dport', '9100', '-j', 'REJECT']));
    expect(await answering(1, ipv6Of(2), [9100, 9101])).toEqual([9101]);
  });

  it('opens only where its service belongs, after consent, and each host still reaches it itself', async () => {
    const outcomes = () => Promise.all(bed.hosts().map(({ address }) => probeTcp(address, 8096, 3_000)));
    await scene.deploy(bed, 1, 'home', LIBRARY('mode: ingress'));
    await poll(outcomes).toEqual(['open', 'open', 'open']);
    const tasks = await running(bed, 'home_library');

    await expect(scene.deploy(bed, 1, 'home', LIBRARY())).rejects.toThrow('would close on h1, h3');
    await scene.deploy(bed, 1, 'home', LIBRARY(), '--yes');
    await poll(outcomes).toEqual(['refused', 'open', 'refused']);
    expect(await answering(3, bed.host(1).address, [8096])).toEqual([]);
    for (const host of [1, 2, 3]) expect(await answering(host, '127.0.0.1', [8096])).toEqual([8096]);
    expect((await running(bed, 'home_library')).map(({ id }) => id)).toEqual(tasks.map(({ id }) => id));

    const [visitor] = (await running(bed, 'shop_visitor')).filter(({ host }) => host === 1);
    const ask = `printf 'GET / HTTP/1.0\\r\\n\\r\\n' | busybox nc -w 5 ${bed.host(1).address} 8096`;
    expect(ok(await bed.docker(1, 'exec', visitor!.id, 'sh', '-c', ask))).toContain('shoal web');
    expect(await tell(bed.host(1), 'doctor')).not.toContain('8096');
  });

  it('answers UDP clients that began before the deploy, also after their task has moved or restarted', async () => {
    const clients = bed.hosts().map(({ address }) => {
      const client = { answers: 0 };
      const socket = createSocket('udp4').on('message', () => client.answers++);
      const timer = setInterval(() => socket.send('ping', 5000, address), 100);
      onTestFinished(() => {
        clearInterval(timer);
        socket.close();
      });
      return client;
    });
    const untilAnswered = (when: string) => {
      for (const client of clients) client.answers = 0;
      return until(`all hosts answer ${when}`, scene.HEAL_MS, () =>
        clients.every(({ answers }) => answers > 5),
      );
    };
    await scene.deploy(bed, 1, 'udp', ECHO);
    await untilAnswered('after the deploy');
    const [old] = await running(bed, 'udp_echo');
    // A new task at the address of the old one would get its flows without any help.
    await scene.deploy(bed, 1, 'udp', ECHO.replace('== h2', '== h1'));
    await until('the old task has ended', scene.HEAL_MS, async () =>
      (await running(bed, 'udp_echo')).every(({ id }) => id !== old?.id),
    );
    await untilAnswered('after the task has moved');
    await tell(bed.host(1), 'restart', 'udp_echo');
    await untilAnswered('after the restart');
  });

  it('goes on at the other hosts when the one with the task dies', async () => {
    const [web] = await running(bed, 'shop_web');
    await bed.kill(web!.host);
    const others = bed.hosts().filter(({ index }) => index !== web!.host);
    await until('the others answer', scene.HEAL_MS, async () =>
      (await Promise.all(others.map((host) => clientAt(host)))).every((seen) => seen === client),
    );
  });
});
