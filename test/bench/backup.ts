/** `backup`: the backup before a release with unchanged images, beside restic alone on the same files. */

import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { createClient } from '../../cli/connection/client/client.ts';
import { type Bed, BUSYBOX_IMAGE, ok } from '../hosts/bed.ts';
import { tell } from '../hosts/mesh.ts';
import { prepareResticImage, testedRestic } from '../hosts/restic.ts';
import { deploy, timed } from '../hosts/scenario.ts';
import { startMesh } from './data.ts';
import type { Figures } from './figures.ts';

/** The size of the volume. The image has 0.4 times that. */
const MEGABYTES = Number(process.env['SHOAL_TEST_MEGABYTES'] ?? 1_000);
const IMAGE = 'bench/app:1';

export async function backup(bed: Bed, runs: number, figures: Figures): Promise<void> {
  await Promise.all([startMesh(bed), prepareResticImage(bed)]);
  const host = bed.host(1);
  const sh = async (script: string) =>
    ok(await bed.exec(1, ['sh', '-ec', script], { timeoutMs: 900_000 }), script);
  const [to, alone] = [join(host.dir, 'backups'), join(host.dir, 'alone')];
  mkdirSync(to);
  await sh(`docker run --name fat ${BUSYBOX_IMAGE} dd if=/dev/urandom of=/fat bs=400000 count=${MEGABYTES}
    docker commit fat ${IMAGE}; docker rm fat`);
  const app = { image: IMAGE, pull_policy: 'never', command: ['sleep', '1d'], init: true };
  const file = {
    services: { db: { ...app, volumes: ['data:/data'] }, web: app, worker: app },
    volumes: { data: {} },
    secrets: { pass: { content: 'only for tests' } },
    'x-shoal': { backup: { to, schedule: '0 0 29 2 *', password: 'pass', before_release: true } },
  };
  await deploy(bed, 1, 'shop', JSON.stringify(file), '--timeout', '5m');
  const folder = (await sh("docker volume inspect -f '{{.Mountpoint}}' shop_data")).trim();
  const restic = `RESTIC_PASSWORD=pass ${testedRestic.path} --no-cache --quiet -r ${alone}`;
  // shoal reads every file, since a write through a memory map leaves its time as it is.
  const plain = () => sh(`${restic} backup --force ${folder}`);
  await sh(`dd if=/dev/urandom of=${folder}/rows bs=1000000 count=${MEGABYTES}; ${restic} init`);
  figures.add('backup_first_s', 's', (await timed(() => tell(host, 'backups', 'run', 'shop'))) / 1_000);
  await plain();
  for (let run = 0; run < runs; run++) {
    await sh(`dd if=/dev/urandom of=${folder}/new${run} bs=1000000 count=3; sync`);
    const ownMs = await timed(() => backUpBeforeRelease(host.shoalSocket));
    const plainMs = await timed(plain);
    figures.add('backup_before_release_s', 's', ownMs / 1_000);
    figures.add('backup_restic_alone_s', 's', plainMs / 1_000);
    figures.add('backup_ratio', 'times', ownMs / plainMs);
  }
}

async function backUpBeforeRelease(socket: string): Promise<void> {
  const params = { name: 'shop' };
  for await (const line of createClient(socket).operation('POST /backups/:name/before-release', { params }))
    if ('error' in line) throw new Error(line.error.message);
}
