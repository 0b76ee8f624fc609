/**
 * Measures an encrypted network beside the same WireGuard set up by hand: plain routes between two Docker
 * bridges, without a tunnel inside and without a firewall. Each has two hosts of its own.
 */
import { type Bed, ok } from '../hosts/bed.ts';
import { tell } from '../hosts/mesh.ts';
import type { Figures } from './figures.ts';
import { BY_HAND, besideFlat, compare, FLAT, partOf, routeByHand, subnetOf } from './network.ts';

/** WireGuard's own default. */
const MTU = 1_420;
const PORT = 51_820;

export async function encrypt(bed: Bed, runs: number, figures: Figures): Promise<void> {
  const [ours, theirs] = [partOf(bed, 1, 2), partOf(bed, 3, 4)];
  await besideFlat(ours, 'vxlan', async () => {
    await tell(ours.host(1), 'network', 'encrypt', 'on');
    await wireGuardByHand(theirs);
    await routeByHand(theirs, MTU, () => ['dev', 'wg0']);
    await compare(figures, runs, ['encrypted', ours, FLAT], ['wireguard', theirs, BY_HAND]);
  });
}

async function wireGuardByHand(bed: Bed): Promise<void> {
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
}
