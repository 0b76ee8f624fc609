/** A stack whose three services each have a volume, with protection that differs from volume to volume. */
import { readdirSync } from 'node:fs';
import { standbyLabels } from '../../../protocol/base/formats/standby.ts';
import { createRandom, randomBelow } from '../../../protocol/base/random.ts';
import { from, newMesh, service } from './crm.ts';
import { folderOf, runningOn } from './fakes/engine.ts';
import { writeDatedFiles } from './fakes/file-times.ts';
import { type Machine, play } from './mesh.ts';
import { markOf, writesIn } from './pasts.ts';
import { wallOf } from './sequences/oracle.ts';

export const VOLUMES = ['crm_db', 'crm_queue', 'crm_uploads'];

/** `standbys`: the interval of each volume's standby, in the order of `VOLUMES`; 0: it has none */
export async function threeVolumes(seed: number, hosts: number, standbys: number[], hasBackups: boolean) {
  const random = createRandom(seed);
  const pick = <T>(all: readonly T[]): T => all[randomBelow(random, all.length)]!;
  const mesh = await newMesh(hosts, { seed });
  const { bed } = mesh;
  const live = () => [...bed.machines.values()].filter(({ life }) => !life.isDead);
  const runs = ({ docker }: Machine, volume: string): boolean =>
    runningOn(docker).some(({ labels }) => labels['run'] === `${volume} v1`);
  const homeOf = (volume: string) => live().find((one) => runs(one, volume));
  const inUse = (volume: string) => writesIn(volume, readdirSync(folderOf(homeOf(volume)!.docker, volume)));
  /** in Unix ms, by the number of the write */
  const times = new Map<number, number>();
  function write(): void {
    for (const volume of VOLUMES.filter(homeOf)) {
      times.set(times.size + 1, wallOf(bed));
      const files = { [markOf(volume) + times.size]: 'row' };
      writeDatedFiles(bed.mesh.world, folderOf(homeOf(volume)!.docker, volume), files);
    }
  }
  if (hasBackups) await mesh.order('POST /backups', { repository: from });
  const specs = VOLUMES.map((name, at) => {
    const everyMs = standbys[at];
    const spec = service(
      name,
      'v1',
      [name],
      {},
      everyMs ? standbyLabels({ [name]: { copies: 1, everyMs } }) : {},
    );
    spec.TaskTemplate.ContainerSpec.Image = `${name}:1`;
    return spec;
  });
  await mesh.deploy('crm', specs);
  write();
  await play(bed, 10_000);
  const move = (volume: string, { host }: Machine) =>
    mesh.order('POST /volumes/:volume/move', { to: host.name }, { volume });
  async function gather(): Promise<Machine> {
    const home = homeOf('crm_db')!;
    for (const volume of VOLUMES) if (homeOf(volume) !== home) await move(volume, home);
    return home;
  }
  return { mesh, bed, pick, live, homeOf, inUse, times, write, move, gather };
}
