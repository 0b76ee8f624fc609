/**
 * `npm run bench -- encrypt-kernel`: a new mesh beside the kernel's WireGuard set up by hand, each on two
 * virtual machines. They are emulated, so compare the data for each second of processor time.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { ok, prepareImages } from '../hosts/bed.ts';
import { findInits } from '../hosts/power.ts';
import { type Machines, raiseMachines, setUpMachines, USER } from '../hosts/vm/machines.ts';
import { PACKAGES } from '../long/vm/packages.ts';
import { typePatiently } from '../long/vm/patience.ts';
import { cpuMs } from './cost.ts';
import { wireGuardByHand } from './encrypt.ts';
import { createFigures } from './figures.ts';
import { alternate, iperf, type Route } from './meter.ts';
import { BY_HAND, FLAT, partOf, routeOf } from './network.ts';
import { HTTPD } from './peers/peer.ts';

/** An emulated machine needs a second or two to start the programs of a turn. */
const SECONDS = 15;
const PREPARE = `systemctl start docker
DEBIAN_FRONTEND=noninteractive apt-get install --update --yes wireguard-tools iperf3`;
const ENDS = { image: HTTPD.image, command: HTTPD.command, deploy: { mode: 'global' } };

export async function main(): Promise<number> {
  const ready = await setUpMachines(console.warn, PACKAGES);
  if (!ready.ok) throw new Error(`this needs virtual machines, but ${ready.why}`);
  const figures = createFigures();
  const bed = await raiseMachines('bench-kernel', 4, PACKAGES);
  try {
    await Promise.all(
      bed.hosts().map(async ({ index }) => ok(await bed.exec(index, ['sh', '-ec', PREPARE]))),
    );
    await prepareImages(bed);
    const [ours, theirs] = [partOf(bed, 1, 2), partOf(bed, 3, 4)];
    await Promise.all([deployEnds(ours), wireGuardByHand(theirs)]);
    const own = await routeOf(['new', ours, FLAT]);
    const peer = await routeOf(['wireguard', theirs, BY_HAND]);
    await alternate(figures, 1, own, peer, (route) => iperf(route, SECONDS, () => emulatorSeconds(route)));
  } finally {
    await bed.down();
    for (const line of figures.lines()) process.stdout.write(`${line}\n`);
  }
  return 0;
}

async function deployEnds(bed: Machines): Promise<void> {
  for (const { address } of bed.hosts()) await typePatiently(bed.type, `shoal host add ${USER}@${address}`);
  writeFileSync(join(bed.laptop.dir, 'ends.json'), JSON.stringify({ services: { ends: ENDS } }));
  await typePatiently(bed.type, 'shoal deploy -f ~/ends.json --timeout 15m ends');
}

/** Returns the processor time that QEMU has used for the two machines of a route. */
function emulatorSeconds({ bed, from, to }: Route): number {
  const ends = findInits(bed.name).filter(({ index }) => [from.host.index, to.host.index].includes(index));
  return ends.reduce((sum, { pid }) => sum + cpuMs(pid), 0) / 1_000;
}
