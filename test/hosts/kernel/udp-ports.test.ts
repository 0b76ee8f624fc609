// The agent's rules in a real kernel: a UDP client that keeps its source port follows a published port's
// service (rule E3).
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { publishedPortRules } from '../../../agent/drivers/network/ports.ts';
import { ipBlockOf } from '../../../protocol/base/addresses/range.ts';
import type { IngressPort } from '../../../protocol/network/overlay/ingress-ports.ts';
import { available } from '../setup.ts';
import { addContainer, type Namespace, openNamespace, type Place, wireHost } from './namespaces.ts';

const HOST: Place = { block: ipBlockOf('10.208.1.0')!, address: '192.0.2.1', mac: '02:00:00:00:00:01' };
const CLIENT: Place = { block: ipBlockOf('10.208.2.0')!, address: '192.0.2.2', mac: '02:00:00:00:00:02' };
const [OLD, NEW] = ['10.208.1.2', '10.208.1.3'];
const FLOWS = new URL('../../../agent/drivers/network/stale-flows.ts', import.meta.url);
const MASQUERADE = `table ip out {
  chain out { type nat hook postrouting priority 90; oifname eth0 ip saddr 10.208.1.0/24 masquerade; }
}`;

describe.skipIf(!available().ok)('a steady UDP client of a published port', () => {
  let [host, client, old, fresh]: Namespace[] = [];
  afterAll(() => {
    for (const one of [host, client, old, fresh]) one?.end();
  });
  beforeAll(async () => {
    [host, client] = await Promise.all([openNamespace(HOST.address), openNamespace(CLIENT.address)]);
    await host.sh(`ip link add eth0 type veth peer name eth0 netns ${client.pid}`);
    await Promise.all([wireHost(host, HOST, CLIENT), wireHost(client, CLIENT, HOST)]);
    [old, fresh] = await Promise.all([addContainer(host, OLD), addContainer(host, NEW)]);
    await host.sh('nft -f -', MASQUERADE);
  });

  const entryOf = (port: number, to: string[]): IngressPort => ({ protocol: 'udp', port, target: 53, to });

  /** Runs the agent's code in the host's namespace, with no program on its path. Returns the faults. */
  async function follow(entries: IngressPort[], nodeFlags = ''): Promise<string[]> {
    const script = `const flows = (await import('${FLOWS}')).openUdpFlowCleaner(() => {});
      await flows.follow(${JSON.stringify(entries)}, ${JSON.stringify([OLD, NEW])});
      process.stdout.write(JSON.stringify(flows.faults()), () => process.exit());`;
    return JSON.parse(
      await host!.sh(`PATH=/none ${process.execPath} ${nodeFlags} --input-type=module`, script),
    );
  }
  async function publish(...entries: IngressPort[]): Promise<void> {
    const { block, mac } = HOST;
    const plan = {
      range: '10.208.0.0/12',
      leased: [block],
      block,
      mac,
      peers: [],
      circles: [],
      residents: [],
    };
    await host!.sh('nft -f -', publishedPortRules({ ...plan, living: [OLD, NEW] }, entries));
    expect(await follow(entries)).toEqual([]);
  }
  const ask = (port: number, keep = `${port}`, waitMs = 20_000) =>
    client!.ask({ protocol: 'udp', address: HOST.address, port, keep, waitMs });
  const from = (task: string): string => `${task} ${CLIENT.address}`;

  it('reaches a port that is published after its first datagram, and not one that is published no more', async () => {
    await publish(entryOf(5001, [OLD]));
    expect(await ask(5000)).toBe('ECONNREFUSED');
    expect(await ask(5001)).toBe(from(OLD));
    await publish(entryOf(5000, [OLD]));
    expect(await ask(5000)).toBe(from(OLD));
    expect(await ask(5001, '5001', 300)).toMatch(/^(ECONNREFUSED|no answer)$/);
  });

  it('stays with its task while that serves or is the last one, and then moves; TCP stays', async () => {
    const tcp: IngressPort = { protocol: 'tcp', port: 5002, target: 80, to: [OLD] };
    const connection = { address: HOST.address, port: 5002, keep: 'tcp' };
    // Enough flows for several batches of a dump.
    const clients = Array.from({ length: 400 }, (_, at) => `client ${at}`);
    const answers = async (): Promise<string[]> => {
      const all = new Set<string>();
      for (const keep of clients) all.add(await ask(5002, keep));
      return [...all];
    };
    await publish(entryOf(5002, [OLD]), tcp);
    expect(await answers()).toEqual([from(OLD)]);
    expect(await client!.ask(connection)).toBe(from(OLD));
    for (const to of [[OLD, NEW], []]) {
      await publish(entryOf(5002, to), tcp);
      expect(await answers()).toEqual([from(OLD)]);
    }
    await publish(entryOf(5002, [NEW]), { ...tcp, to: [NEW] });
    expect(await answers()).toEqual([from(NEW)]);
    expect(await client!.ask(connection)).toBe(from(OLD));
  });

  it('moves also if the task has sent the first datagram, as WireGuard does', async () => {
    await publish({ ...entryOf(5003, [OLD]), target: 5003 });
    const first = { protocol: 'udp', address: CLIENT.address, port: 6000, from: 5003, waitMs: 100 } as const;
    const steady = { protocol: 'udp', address: HOST.address, port: 5003, from: 6000, keep: 'peer' } as const;
    await old!.ask(first);
    await publish(entryOf(5003, [NEW]));
    expect(await client!.ask(steady)).toBe(from(NEW));
  });

  it('cannot follow without netlink and without the program, and the fault names the package', async () => {
    expect(await follow([entryOf(5000, [OLD])], '--no-addons')).toEqual([
      expect.stringMatching(/^long-lived UDP flows to .*: install conntrack$/),
    ]);
  });
});
