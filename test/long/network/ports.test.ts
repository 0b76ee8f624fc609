// Ports that are open on every host: each host answers for a task anywhere, and the task sees the client's own address.
import { createSocket } from 'node:dgram';
import { get } from 'node:http';
import { setTimeout as pause } from 'node:timers/promises';
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { probeTcp } from '../../../agent/drivers/mesh/probe.ts';
import { type Bed, type Host, ok, until } from '../../hosts/bed.ts';
import { running } from '../../hosts/containers.ts';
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
async function datagramAt({ address }: Host): Promise<string> {
  const socket = createSocket('udp4');
  let answer = '';
  socket.on('message', (text) => {
    answer = String(text);
  });
  try {
    return await until(`an answer of ${address}`, scene.HEAL_MS, () => {
      socket.send('who am I?', 1123, address);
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
      await pause(20);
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

describe.skipIf(!ready.ok)('a port on every host', () => {
  let bed: Bed;
  let client: string;

  const everywhere = (): Promise<(string | null)[]> => Promise.all(bed.hosts().map((host) => clientAt(host)));

  beforeAll(async () => {
    bed = await scene.mesh('e2e-ports', 3);
    client = gatewayOf(load(bed.name).subnet);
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
    expect(await Promise.all(bed.hosts().map(datagramAt))).toEqual(all);
    // The same port of the client may come by all hosts at once.
    expect(await Promise.all(bed.hosts().map((host) => clientAt(host, 41_000)))).toEqual(all);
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
    expect(asked).toBeGreaterThan(100);
    expect(failed).toEqual([]);
  });

  it('is not taken from another program, which every host names', async () => {
    const compose = 'services:\n  late: { image: shoal/web:test, ports: ["8081:80"] }\n';
    const listen = 'busybox nc -l -p 8081 >/dev/null 2>&1 & echo $!';
    const pid = ok(await bed.exec(2, ['sh', '-c', listen]));
    onTestFinished(async () => void (await bed.exec(2, ['kill', pid])));
    await scene.deploy(bed, 1, 'late', compose);
    await until('h1 says who has it', scene.HEAL_MS, async () =>
      (await scene.cli(bed.host(1), 'ps')).err.includes(
        `h2: port 8081/tcp is not open: busybox (process ${pid}) has it`,
      ),
    );
    ok(await bed.exec(2, ['kill', pid]));
    await until(
      'h2 opens it',
      scene.HEAL_MS,
      async () => !(await scene.cli(bed.host(1), 'ps')).err.includes('8081'),
    );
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

  it('goes on at the other hosts when the one with the task dies', async () => {
    const [web] = await running(bed, 'shop_web');
    await bed.kill(web!.host);
    const others = bed.hosts().filter(({ index }) => index !== web!.host);
    await until('the others answer', scene.HEAL_MS, async () =>
      (await Promise.all(others.map((host) => clientAt(host)))).every((seen) => seen === client),
    );
  });
});
