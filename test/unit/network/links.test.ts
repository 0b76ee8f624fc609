/** Routes and firewall rules for the kernel, derived from the core's plan. */
import { describe, expect, it } from 'vitest';
import { firewallRules } from '../../../agent/drivers/network/firewall.ts';
import {
  blocksWithRouteClash,
  directRouteDevices,
  wantedTunnelEntries,
} from '../../../agent/drivers/network/links.ts';
import { onlyAddsPortTasks } from '../../../agent/drivers/network/ports.ts';
import { findFreeRange, parseAddressRange, rangeCidr } from '../../../protocol/base/addresses/range.ts';
import { parseSubnet } from '../../../protocol/base/addresses/subnet.ts';
import type { OverlayPeer } from '../../../protocol/network/overlay/plan.ts';
import { blockAt, peer, planWith } from './plan.ts';

const LAN = [{ device: 'eth0', subnet: parseSubnet('192.168.0.1/24')! }];

describe('routes', () => {
  it('lead directly to hosts on the same link, and through the tunnel to all others', () => {
    const near = peer({});
    const far = peer({ block: blockAt('10.208.3.0'), address: '192.168.7.3' });
    expect(wantedTunnelEntries(planWith([near, far]), LAN).routes).toEqual([
      '10.208.2.0/24 via 192.168.0.2 dev eth0 src 10.208.1.1 mtu 1500',
      '10.208.3.0/24 via 10.208.3.0 dev shoalvx onlink src 10.208.1.1 mtu 1450',
    ]);
  });

  it('lead through the tunnel if one of the two hosts wants it', () => {
    const [route] = wantedTunnelEntries(planWith([peer({ path: 'vxlan' })]), LAN).routes;
    expect(route).toContain('dev shoalvx');
  });

  it('lead into WireGuard once this host sends encrypted, while plain routes still bring packets in (rule X2)', () => {
    const changing = (sends: boolean) =>
      planWith([peer({ encryption: { key: null, sends, takesPlain: true } })]);
    expect(wantedTunnelEntries(changing(false), LAN)).toEqual(wantedTunnelEntries(planWith([peer({})]), LAN));
    expect(wantedTunnelEntries(changing(true), LAN)).toMatchObject({
      forwarding: ['02:00:00:00:00:02 dst 10.208.2.0'],
      routes: [expect.stringContaining('dev shoalvx')],
    });
    expect(directRouteDevices(changing(true), LAN)).toEqual(['eth0']);
  });

  it("lead nowhere for a failed host, unless its block is one of the host's own networks (rule X3)", () => {
    expect(wantedTunnelEntries(planWith([]), LAN).routes).toEqual(['10.208.2.0/24 dev shoalvx']);
    const own = { device: 'eth1', subnet: parseSubnet('10.208.2.7/24')! };
    expect(wantedTunnelEntries(planWith([]), [own]).routes).toEqual([]);
  });

  it('avoid blocks to which the host already has a more specific route', () => {
    const peers = [peer({}), peer({ block: blockAt('10.208.3.0') })];
    const routes = ['10.0.0.0/8', '10.208.2.128/25', '192.168.0.0/24'].map((text) => parseSubnet(text)!);
    expect(blocksWithRouteClash(planWith(peers), routes)).toEqual([blockAt('10.208.2.0')]);
  });

  it("avoid the host's own networks", () => {
    const own = { device: 'eth1', subnet: parseSubnet('10.208.2.7/24')! };
    const wanted = wantedTunnelEntries(planWith([peer({}), peer({ block: blockAt('10.208.3.0') })]), [
      ...LAN,
      own,
    ]);
    expect(wanted.routes).toEqual([expect.stringMatching(/^10\.208\.3\.0/)]);
  });
});

describe('firewall rules', () => {
  it('let a container reach only members of its own networks', () => {
    const rules = firewallRules(
      planWith([], {
        circles: [
          { members: ['10.208.1.2', '10.208.2.2'], targets: [] },
          { members: ['10.208.3.3'], targets: [] },
        ],
        residents: [{ address: '10.208.1.2', circles: [0] }],
      }),
    );
    expect(rules).toContain('chain residents_0 { ip daddr @circle0 accept; }');
    expect(rules).toContain('10.208.1.2 : jump residents_0');
    expect(rules).toContain('chain within { ip saddr vmap @residents; drop; }');
    expect(rules).not.toContain('10.208.3.3');
  });

  it('keep containers of internal networks from reaching out of the mesh', () => {
    const residents = [
      { address: '10.208.1.2', circles: [0], isEnclosed: true as const },
      { address: '10.208.1.3', circles: [0] },
    ];
    const rules = firewallRules(planWith([], { circles: [{ members: [], targets: [] }], residents }));
    expect(rules).toContain('set enclosed { type ipv4_addr; size 1; elements = { 10.208.1.2 }; }');
    expect(rules).toContain('ip saddr @enclosed ip daddr & 255.255.255.0 != @blocks drop');
  });

  it('let only hosts of the mesh send packets into tunnels', () => {
    const [, input = '', forward = ''] = firewallRules(planWith([peer({})]), []).split(
      /chain (?:input|forward)/,
    );
    expect(input).toContain('udp dport 7948 ip saddr != @hosts drop');
    expect(forward).toContain('udp dport 7948 ip saddr != @hosts ip daddr @hosts drop');
  });

  it('check packets between containers with few look-ups', () => {
    const [, forward = ''] = firewallRules(planWith([]), []).split('chain forward');
    const [bridges, tunnel] = ['{ "shoal0", "shoal1" }', '{ "shoalvx", "shoalwg" }'];
    expect(forward).toContain(`iifname ${bridges} oifname ${tunnel} ip saddr vmap @residents`);
    const others = 'ip saddr != 10.208.1.0/24 ip saddr & 255.255.255.0 == @blocks accept';
    expect(forward).toContain(`iifname ${tunnel} oifname ${bridges} ${others}`);
  });

  it('accept packets without the tunnel only from links on which hosts send them so', () => {
    const ours = '"shoal0", "shoal1", "shoalvx", "shoalwg"';
    const wide = { device: 'eth1', subnet: parseSubnet('172.20.0.1/16')! };
    const links = (path: OverlayPeer['path']) =>
      directRouteDevices(planWith([peer({ path })]), [wide, ...LAN]);
    expect(firewallRules(planWith([]), links('vxlan'))).toContain(
      `ip saddr & 255.255.255.0 == @blocks iifname != { ${ours} } drop`,
    );
    expect(firewallRules(planWith([]), links('host-gw'))).toContain(`iifname != { ${ours}, "eth0" } drop`);
  });
});

describe('a change of ports', () => {
  const serving = (to: string[], port = 80) =>
    planWith([], { entries: [{ protocol: 'tcp', port, target: 80, to }], living: ['a', 'b'] });

  it.each([
    ['one more task', true, serving(['a']), serving(['a', 'b'])],
    ['the first task', false, serving([]), serving(['a'])],
    ['a task that leaves', false, serving(['a']), serving(['b'])],
    ['a task that has ended', false, serving(['a']), { ...serving(['a']), living: ['a'] }],
    ['another port', false, serving(['a']), serving(['a'], 81)],
  ])('by %s may wait: %s', (_what, mayWait, before, now) => {
    expect(onlyAddsPortTasks(before, now)).toBe(mayWait);
  });
});

describe('the range of a new mesh', () => {
  const free = (...taken: string[]): string | undefined => {
    const subnets = taken
      .map((text) => parseAddressRange(text)!)
      .map(({ first, bits }) => ({
        address: first * 256,
        mask: (0xffffffff << (32 - bits)) >>> 0,
      }));
    const range = findFreeRange(subnets);
    return range && rangeCidr(range);
  };

  it.each([
    [[], '10.208.0.0/12'],
    [['10.210.0.0/16'], '10.224.0.0/12'],
    [['10.0.0.0/8'], '198.18.0.0/15'],
    [['10.0.0.0/8', '198.18.0.0/15'], '100.64.0.0/12'],
    [['10.0.0.0/8', '198.0.0.0/8', '100.0.0.0/8'], undefined],
  ])('with existing routes to %j is %s', (taken, expected) => {
    expect(free(...taken)).toBe(expected);
  });
});
