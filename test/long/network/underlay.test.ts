// The overlay network beside systemd-networkd, a VPN, a second device and a changing MTU. Plain routing rules stand in for Tailscale.

import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { probeTcp } from '../../../agent/drivers/mesh/probe.ts';
import { type Bed, ok, until, WEB_IMAGE } from '../../hosts/bed.ts';
import { running } from '../../hosts/containers.ts';
import { gatewayOf } from '../../hosts/network.ts';
import { placed } from '../../hosts/reach.ts';
import * as scene from '../../hosts/scenario.ts';
import { available } from '../../hosts/setup.ts';
import { load } from '../../hosts/state.ts';

const ready = available();

const SHOP = `
services:
  one: { image: ${WEB_IMAGE}, deploy: { placement: { constraints: [node.hostname == h1] } } }
  two: { image: ${WEB_IMAGE}, ports: ["8082:80"], deploy: { placement: { constraints: [node.hostname == h2] } } }
`;

/** Runs systemd-networkd until it has deleted a rule of nobody's. With a read-only /sys it does not wait for udev. */
const NETWORKD = `
ip rule add priority 100 fwmark 1 lookup 100
ip link add managed0 type veth peer name managed1
mkdir -p /run/systemd/network
printf '[Match]\\nName=managed*\\n[Network]\\nLinkLocalAddressing=no\\n' >/run/systemd/network/managed.network
{ cat /etc/passwd; echo systemd-network:x:0:0::/:/bin/false; } >/run/passwd
unshare --mount sh -ec 'mount --bind /run/passwd /etc/passwd; mount -o remount,bind,ro /sys
  exec /usr/lib/systemd/systemd-networkd' >/run/networkd.log 2>&1 &
for at in $(seq 300); do ip rule | grep -q ^100: || break; sleep 0.1; done
sleep 1; kill $! || cat /run/networkd.log
ip rule`;

describe.skipIf(!ready.ok)("a host's own networks", () => {
  let bed: Bed;

  const sh = async (host: number, script: string): Promise<string> =>
    ok(await bed.exec(host, ['sh', '-ec', script]), script);
  const poll = <T>(read: () => Promise<T>) => expect.poll(read, { timeout: scene.HEAL_MS });
  /** Connects through h1 to the task on h2, whose replies need the routing rules. */
  const visit = () => probeTcp(bed.host(1).address, 8082, 1_500);
  const doctor = async (): Promise<string> => (await scene.cli(bed.host(1), 'doctor', '--network')).out;
  const restart = async (host: number, ...extraFlags: string[]): Promise<void> => {
    await bed.stopAgent(host);
    await bed.startAgent(host, { extraFlags });
  };

  beforeAll(async () => {
    bed = await scene.mesh('long-underlay', 2, { oldDocker: [1] });
    await scene.deploy(bed, 1, 'shop', SHOP);
    await until('the port answers', scene.HEAL_MS, async () => (await visit()) === 'open');
  });
  afterAll(() => bed?.down());

  it('keep the routing rules when systemd-networkd starts', async () => {
    const before = await sh(2, 'ip rule');
    // A frozen agent repairs nothing.
    bed.freeze(2);
    const after = await sh(2, NETWORKD).finally(() => bed.thaw(2));
    expect(after).toBe(before);
    await poll(visit).toBe('open');
  });

  it("send replies back by the host that the client reached, and the tunnel by a VPN's routes", async () => {
    const [client, peer] = [gatewayOf(load(bed.name).subnet), bed.host(1).address];
    onTestFinished(async () => {
      await sh(
        2,
        `ip route delete unreachable ${peer}; ip rule delete priority 5270; ip route flush table 52`,
      );
    });
    // As with Tailscale, only table 52 leads to the other host, and it knows the client too.
    await sh(
      2,
      `ip route add ${peer} dev eth0 table 52; ip route add ${client} dev docker0 table 52
      ip rule add priority 5270 lookup 52; ip route add unreachable ${peer}`,
    );
    await poll(visit).toBe('open');
  });

  it("take a member's tunnel packets only on the device that leads to it", async () => {
    onTestFinished(async () => void (await sh(1, 'ip link delete side; nft delete table ip seen')));
    const [own, member] = [bed.host(1).address, bed.host(2).address];
    const count = (name: string, hook: string, priority: number): string =>
      `chain ${name} { type filter hook ${hook} priority ${priority}; iifname side udp dport 7948 counter; }`;
    const send = `require('dgram').createSocket('udp4').bind(0, '${member}').send('x', 7948, '${own}', process.exit)`;
    const counted = await sh(
      1,
      `echo 'table ip seen { ${count('came', 'prerouting', -400)}; ${count('taken', 'input', 100)}; }' | nft -f -
      ip netns add side; ip link add side up type veth peer name eth0 netns side
      for device in all side; do echo 0 >/proc/sys/net/ipv4/conf/$device/rp_filter; done
      ip -n side address add ${member}/24 dev eth0; ip -n side link set eth0 up
      ip -n side neigh add ${own} lladdr $(cat /sys/class/net/side/address) dev eth0; sleep 1
      ip netns exec side ${process.execPath} -e "${send}"; nft list table ip seen`,
    );
    expect(counted.match(/packets \d+/g)).toEqual(['packets 1', 'packets 0']);
  });

  it('give their MTU to the tunnel, unless --mtu sets it', async () => {
    const [one, two] = await Promise.all(
      ['shop_one', 'shop_two'].map(async (name) => placed(bed, (await running(bed, name))[0]!)),
    );
    const untilMtu = async (mtu: number): Promise<void> => {
      await poll(() => sh(2, 'cat /sys/class/net/shoalvx/mtu || true')).toBe(`${mtu}`);
      await poll(() => sh(1, 'ip route show proto 250')).toContain(`mtu ${mtu}`);
    };
    await sh(2, 'ip link set eth0 mtu 1280');
    await untilMtu(1_230);
    const ping = ['exec', one!.container.id, 'ping', '-c', '1', '-W', '2', '-s', '1400', two!.address];
    await until('large packets arrive', scene.HEAL_MS, async () => (await bed.docker(1, ...ping)).code === 0);
    await poll(doctor).toContain('2 of 2 paths ok');
    await sh(2, 'ip link set eth0 mtu 1500');
    await untilMtu(1_450);
    await restart(2, '--mtu', '1400');
    await untilMtu(1_350);
  });

  it('are named by the doctor where a rule turns the fast path off', async () => {
    await poll(doctor).not.toContain('advice:');
    await sh(2, 'iptables -I DOCKER-USER -p tcp --dport 5432 -j DROP');
    await poll(doctor).toMatch(/advice: the fast path is off on h2.* ip filter FORWARD/);
    await sh(2, 'iptables -D DOCKER-USER -p tcp --dport 5432 -j DROP');
    await poll(doctor).not.toContain('advice:');
  });

  it('are named by the doctor where they are public', async () => {
    // This range is for examples, and stays on the bed's bridge.
    for (const host of [1, 2]) await sh(host, `ip address add 203.0.113.${host}/24 dev eth0`);
    for (const host of [1, 2])
      await restart(
        host,
        '--advertise',
        `203.0.113.${host}`,
        '--listen',
        `203.0.113.${host}:7946`,
        '--seed',
        `203.0.113.${3 - host}`,
      );
    await poll(doctor).toContain(
      'not encrypted, and uses public addresses (h1 at 203.0.113.1, h2 at 203.0.113.2)',
    );
  });
});
