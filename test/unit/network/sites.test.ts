// What the kernel is told about hosts of other sites.
import { describe, expect, it } from 'vitest';
import { firewallRules } from '../../../agent/drivers/network/firewall.ts';
import {
  wireGuardConfig,
  wireGuardPeers,
  wireGuardPeersToReset,
} from '../../../agent/drivers/network/wireguard-config.ts';
import type { OverlayPeer, OverlayPlan } from '../../../protocol/network/overlay/plan.ts';
import { peer, planWith } from './plan.ts';

const NEAR = peer({ path: 'vxlan', encryption: { key: 'KEY', sends: true, takesPlain: false } });
const RENTED: OverlayPeer = { ...NEAR, way: 'public', address: '203.0.113.7' };
const WAITING: OverlayPeer = { ...RENTED, isWaiting: true };
const AT_HOME: OverlayPeer = { ...NEAR, way: 'tunnel', address: '10.208.2.0' };

const configFor = (one: OverlayPeer, over: Partial<OverlayPlan> = {}): string =>
  wireGuardConfig({ secret: '', key: '' }, wireGuardPeers(planWith([one], over)));

describe("WireGuard's configuration", () => {
  it('has no endpoint for a host behind NAT (rule X6)', () => {
    expect(configFor(AT_HOME)).toMatch(/PublicKey = KEY\nAllowedIPs = 10.208.2.0\/24\n$/);
  });

  it('has frequent keepalives only from behind NAT to another site (rule X6)', () => {
    expect(configFor(RENTED, { isBehindNat: true })).toContain('203.0.113.7:7949\nPersistentKeepalive = 2\n');
    expect(configFor(NEAR, { isBehindNat: true })).toContain('PersistentKeepalive = 25\n');
    expect(configFor(RENTED)).toContain('PersistentKeepalive = 25\n');
  });

  it.each([
    ['begins to wait', true, [RENTED], WAITING],
    ['waits when the agent starts', true, [], WAITING],
    ['turns out to be behind NAT', true, [NEAR], AT_HOME],
    ['still waits', false, [WAITING], WAITING],
    ['waits no more', false, [WAITING], RENTED],
    ['is behind NAT when the agent starts', false, [], AT_HOME],
    ['stays behind NAT', false, [AT_HOME], AT_HOME],
  ])('ends the session of a peer that %s: %s (rule X7)', (_, isEnded, before, now) => {
    const outdated = wireGuardPeersToReset(wireGuardPeers(planWith(before)), wireGuardPeers(planWith([now])));
    expect(outdated).toHaveLength(isEnded ? 1 : 0);
  });
});

describe('the firewall', () => {
  const rulesFor = (one: OverlayPeer) =>
    firewallRules(planWith([one], { listen: { address: '0.0.0.0', port: 7946 } }), []);

  it('lets no TCP out of WireGuard in a mesh without sites (rule X8)', () => {
    expect(rulesFor(NEAR)).not.toContain('@agents');
    expect(rulesFor(RENTED)).toContain('@agents');
  });

  it("leads only calls for the agent to its address, and not those for a container's port of that number", () => {
    const plan = planWith([RENTED], { listen: { address: '192.168.0.1', port: 7946 } });
    expect(firewallRules(plan, [])).toContain('ip daddr 10.208.1.0 tcp dport 7946 dnat');
  });

  it('takes no plain packets of the tunnel from another site (rule X5)', () => {
    expect(rulesFor(RENTED)).toMatch(/set hosts \{.* = \{ 10.208.2.0 \}/);
  });
});
