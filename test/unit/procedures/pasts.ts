/**
 * A database with a generated past of moves, backups, failovers and restores. Each write is a numbered file,
 * so the disks are the oracle.
 */
import { existsSync, readdirSync } from 'node:fs';
import { standbyLabels } from '../../../protocol/base/formats/standby.ts';
import { createRandom, randomBelow } from '../../../protocol/base/random.ts';
import { boot } from '../../../sim/machine/host.ts';
import type { Order } from './ask.ts';
import { from, newMesh, service } from './crm.ts';
import { folderOf, runningOn } from './fakes/engine.ts';
import { writeDatedFiles } from './fakes/file-times.ts';
import { type Machine, play, pullPlug } from './mesh.ts';
import { wallOf } from './sequences/oracle.ts';

const FIRST_SEED = Number(process.env['SHOAL_TEST_SEED'] ?? 1);
export const seeds = (count: number): number[] =>
  Array.from({ length: Number(process.env['SHOAL_TEST_SEQUENCES'] ?? count) }, (_, at) => FIRST_SEED + at);
const MOUNTS = [
  ['crm_db'],
  ['crm_db'],
  ['crm_db', 'crm_uploads'],
  ['/project/data'],
  ['crm_db', '/project/data'],
];

export const markOf = (volume: string): string => `${volume.replace(/\W/g, '')}@`;

/** Returns the numbers of a volume's writes among these names of files. */
export const writesIn = (volume: string, files: readonly string[]): number[] =>
  files.filter((name) => name.startsWith(markOf(volume))).map((name) => Number(name.split('@')[1]));

export async function sceneOf(seed: number) {
  const random = createRandom(seed);
  const pick = <T>(all: readonly T[]): T => all[randomBelow(random, all.length)]!;
  const mesh = await newMesh(pick([2, 3, 4, 4]), { seed });
  const { bed } = mesh;
  const volumes = pick(MOUNTS);
  const hasStandby = volumes.every((name) => !name.startsWith('/')) && pick([true, true, false]);
  const hasBackups = pick([true, true, true, false]);
  const live = () => [...bed.machines.values()].filter(({ life }) => !life.isDead);
  const home = () => live().find(({ docker }) => runningOn(docker).length > 0);
  let count = 0;
  /** in Unix ms, by the number of the write */
  const times = new Map<number, number>();
  function write({ docker }: Machine): void {
    count++;
    times.set(count, wallOf(bed));
    for (const volume of volumes)
      writeDatedFiles(bed.mesh.world, folderOf(docker, volume), { [markOf(volume) + count]: 'row' });
  }
  bed.onStart = write;
  if (hasBackups) await mesh.order('POST /backups', { repository: from });
  const labels = hasStandby ? standbyLabels({ crm_db: { copies: 1, everyMs: pick([5_000, 600_000]) } }) : {};
  await mesh.deploy('crm', [service('crm_db', 'v1', volumes, {}, labels)]);
  const inUse = (volume: string) => writesIn(volume, readdirSync(folderOf(home()!.docker, volume)));
  const others = () => live().filter((one) => one !== home());
  /** the writes that a person went back from */
  const rejected = new Set<number>();
  return {
    mesh,
    bed,
    pick,
    volumes,
    hasStandby,
    hasBackups,
    live,
    home,
    others,
    write,
    inUse,
    rejected,
    times,
  };
}
export type Scene = Awaited<ReturnType<typeof sceneOf>>;

/** A refusal is one more past to recover from. */
const attempt = ({ mesh, volumes }: Scene, route: Order['route'], body: object): Promise<unknown> =>
  mesh.order(route, body, { volume: volumes[0], stack: 'crm' }).catch(String);

async function goBack(scene: Scene, route: Order['route'], body: object): Promise<void> {
  const [volume = ''] = scene.volumes;
  const before = scene.inUse(volume);
  await attempt(scene, route, body);
  for (const write of before) if (!scene.inUse(volume).includes(write)) scene.rejected.add(write);
}

export const STEPS = {
  move: (scene: Scene) =>
    attempt(scene, 'POST /volumes/:volume/move', { to: scene.pick(scene.others()).host.name }),
  backUp: ({ mesh, hasBackups }: Scene) => hasBackups && mesh.backUp('crm'),
  async failOver(scene: Scene) {
    if (!scene.hasStandby) return;
    const former = scene.home()!;
    pullPlug(scene.bed, former);
    await play(scene.bed, 20_000);
    await attempt(scene, 'POST /failovers/:stack', { action: 'start' });
    boot(former.host);
    await play(scene.bed, 30_000);
    if (scene.pick([true, false, false])) await goBack(scene, 'POST /failovers/:stack', { action: 'undo' });
  },
  restore: (scene: Scene) =>
    scene.volumes.length > 1
      ? goBack(scene, 'POST /stacks/:stack/restore', { overwrite: true })
      : goBack(scene, 'POST /volumes/:volume/restore', {
          overwrite: true,
          host: scene.pick(scene.live()).host.name,
        }),
};

/** Lists the writes of each copy on a live host, whatever it is called, and of each backup. */
export function copiesOf({ bed, live }: Pick<Scene, 'bed' | 'live'>, volume: string): number[][] {
  const entries = live().flatMap(({ docker: { root } }) =>
    existsSync(root) ? readdirSync(root, { recursive: true, withFileTypes: true }) : [],
  );
  const folders = [...Map.groupBy(entries, ({ parentPath }) => parentPath).values()];
  const backups = (bed.repository.snapshots ?? []).map(({ files }) => Object.keys(files));
  return [...folders.map((all) => all.map(({ name }) => name)), ...backups]
    .map((files) => writesIn(volume, files))
    .filter((writes) => writes.length > 0);
}
