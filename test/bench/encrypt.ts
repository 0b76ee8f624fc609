/**
 * Measures an encrypted network beside the same WireGuard set up by hand: plain routes between two Docker
 * bridges, without a firewall. A new mesh, one that was switched over, and the setup by hand each have two
 * hosts of their own.
 */
import { type Bed, type Hosts, ok } from '../hosts/bed.ts';
import { tell } from '../hosts/mesh.ts';
import type { Figures } from './figures.ts';
import { BY_HAND, besideFlat, compare, FLAT, partOf, routeByHand, subnetOf } from './network.ts';

/** WireGuard's own default. */
const MTU = 1_420;
const PORT = 51_820;

export async function encrypt(bed: Bed, runs: number, figures: Figures): Promise<void> {
  const [fresh, switched, theirs] = [partOf(bed, 1, 2), partOf(bed, 3, 4), partOf(bed, 5, 6)];
  await wireGuardByHand(theirs);
  const measure = (name: string, ours: Bed) =>
    compare(figures, runs, [name, ours, FLAT], ['wireguard', theirs, BY_HAND]);
  await besideFlat(fresh, 'vxlan', () => measure('new', fresh), { isEncrypted: true });
  await besideFlat(switched, 'vxlan', async () => {
    await tell(switched.host(1), 'network', 'encrypt', 'on');
    await measure('switched', switched);
  });
}

export async function wireGuardByHand(bed: Hosts): Promise<void> {
  const sh = async (index: number, script: string) =>
    ok(await bed.exec(index, ['sh', '-ec', script]), script);
  const raise = `ip link add wg0 type wireguard || wireguard-go wg0
    wg genkey | wg set wg0 listen-port ${PORT} private-key /dev/stdin
    ip link set wg0 mtu ${MTU} up`;
  for (const { index } of bed.hosts()) await sh(index, raise);
  for (const [host, other] of [
    [bed.host(1), bed.host(2)],
    [bed.host(2), bed.host(1)],
  ] as const) {
    const key = await sh(other.index, 'wg show wg0 public-key');
    await sh(
      host.index,
      `wg set wg0 peer ${key} endpoint ${other.address}:${PORT} allowed-ips ${subnetOf(other)}`,
    );
  }
  await routeByHand(bed, MTU, () => ['dev', 'wg0']);
}
