// The agent's routes and rules in a real kernel: packets for a failed host never take the default route, and
// their senders are refused (rules X3, L11).
import { describe, expect, it, onTestFinished } from 'vitest';
import { firewallRules } from '../../../agent/drivers/network/firewall.ts';
import type { OverlayPeer } from '../../../protocol/network/overlay/plan.ts';
import { blockAt, peer, planWith } from '../../unit/network/plan.ts';
import { REPO } from '../agent.ts';
import { available } from '../setup.ts';
import { addContainer, type Namespace, openNamespace, type Place, wireHost } from './namespaces.ts';

const A: Place = { block: blockAt('10.208.1.0'), address: '192.0.2.1', mac: '02:00:00:00:00:01' };
const B: Place = { block: blockAt('10.208.2.0'), address: '192.0.2.2', mac: '02:00:00:00:00:02' };
const [CLIENT, FAR, UNLEASED] = ['10.208.1.2', '10.208.2.2', '10.208.9.9'];

/** Runs the agent's code in the host's namespace, and prints the routes that it then reads. */
const PROGRAM = `
import { readTunnelState } from '${REPO}/agent/drivers/network/link-state.ts';
import { programTunnel, removeTunnel, wantedTunnelEntries } from '${REPO}/agent/drivers/network/links.ts';
const plan = JSON.parse(process.argv[2]);
await (plan ? programTunnel(plan, { mtu: () => 1500, listen: { address: '0.0.0.0' } }, true) : removeTunnel());
const wanted = plan ? wantedTunnelEntries(plan).routes : [];
console.log(JSON.stringify({ held: (await readTunnelState()).routes, wanted }));`;

async function program(host: Namespace, peers: OverlayPeer[] | null, others = [B.block]): Promise<void> {
  const plan =
    peers &&
    planWith(peers, {
      leased: [A.block, ...others],
      isEncrypted: true,
      circles: [{ members: [CLIENT, FAR], targets: [] }],
      residents: [{ address: CLIENT, circles: [0] }],
    });
  if (plan) await host.sh('nft -f -', firewallRules(plan, []));
  const command = `${process.execPath} --input-type=module - '${JSON.stringify(plan)}'`;
  const { held, wanted } = JSON.parse(await host.sh(command, PROGRAM));
  expect(held).toEqual(wanted);
}

describe.skipIf(!available().ok)('packets for a failed host', () => {
  it('are refused, stay off the default route without the firewall, and arrive once it is back', async () => {
    const [a, b] = await Promise.all([openNamespace(A.address), openNamespace(B.address)]);
    onTestFinished(() => [a, b].forEach((one) => void one.end()));
    await a.sh(`ip link add eth0 type veth peer name eth0 netns ${b.pid}`);
    await Promise.all([wireHost(a, A, B), wireHost(b, B, A)]);
    const [client, far] = await Promise.all([addContainer(a, CLIENT), addContainer(b, FAR)]);
    onTestFinished(() => [client, far].forEach((one) => void one.end()));
    // The other host is also the router, and counts what comes without the tunnel.
    await b.sh(`nft 'table ip wire { chain plain { type filter hook prerouting priority -400;
      iifname eth0 ip daddr ${FAR} counter; }; }'`);
    const alive = [peer({ ...B, path: 'vxlan' })];
    await program(a, alive);
    expect(await client.ask({ address: FAR, keep: 'open' })).toBe(`${FAR} ${CLIENT}`);

    await program(a, []);
    expect(await client.ask({ address: FAR, keep: 'open' })).toBe('ECONNRESET');
    expect(await client.ask({ address: FAR, waitMs: 2_000 })).toBe('EHOSTUNREACH');

    await a.sh('nft flush ruleset');
    await Promise.all(
      [client, a].map((one) => one.ask({ protocol: 'udp', port: 53, address: FAR, waitMs: 100 })),
    );
    expect(await b.sh('nft list table ip wire')).toContain('packets 0 ');
    expect(await a.sh(`ip route get ${UNLEASED}`)).toContain('dev eth0');

    await program(a, alive);
    expect(await client.ask({ address: FAR })).toBe(`${FAR} ${CLIENT}`);
    await program(a, []);

    await program(a, [peer({ ...B, path: 'host-gw' })]);
    expect(await a.sh(`ip route get ${FAR}`)).toContain(`via ${B.address} dev eth0`);
    await program(a, []);
    expect(await a.sh(`ip route get ${FAR}`)).toContain('dev shoalvx');
    await program(a, [], []);
    await program(a, null);
  });
});
