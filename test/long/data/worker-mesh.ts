// The mesh of the tests of backups and clones: h1 is an operator host, h2 is a worker, and both have restic's
// image.
import { type Bed, type BedOptions, prepareImages, raiseBed } from '../../hosts/bed.ts';
import { initMesh, tell } from '../../hosts/mesh.ts';
import { prepareResticImage } from '../../hosts/restic.ts';
import { freeName, untilAllAlive } from '../../hosts/scenario.ts';

export async function meshWithWorker(name: string, more: Partial<BedOptions> = {}): Promise<Bed> {
  const bed = await raiseBed({ ...more, name: freeName(name), hosts: 2, agents: true });
  const operator = bed.host(1);
  await Promise.all([prepareImages(bed), prepareResticImage(bed), initMesh(operator)]);
  await tell(bed.host(2), 'join', await tell(operator, 'invite', '--role', 'worker'));
  await untilAllAlive(bed);
  return bed;
}
