/**
 * `data --large`: PostgreSQL of 10 GB, and a million files, on volumes as `shoal host volumes` sets them up.
 */

import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { REPO } from '../hosts/agent.ts';
import { type Bed, BUSYBOX_IMAGE, ok, until } from '../hosts/bed.ts';
import { tell } from '../hosts/mesh.ts';
import { deploy } from '../hosts/scenario.ts';
import { type Postgres, postgresFile, postgresOn } from '../long/data/postgres.ts';
import { volumesAt } from '../long/data/standby.ts';
import { type Add, adder, gapOf, startMesh } from './data.ts';
import type { Figures } from './figures.ts';

const GIGABYTES = Number(process.env['SHOAL_TEST_MEGABYTES'] ?? 10_000) / 1_000;
const SIZE = `${GIGABYTES}gb`;
const LONG_MS = 1_800_000;
const TPS_S = 15;

const sh = async (bed: Bed, index: number, script: string): Promise<string> =>
  ok(await bed.exec(index, ['sh', '-ec', script], { timeoutMs: LONG_MS }), script);

/**
 * Test hosts have no systemd, so this mounts the file as its units do. dockerd hides a mount below a data
 * root that is not shared.
 */
async function moveToFile(bed: Bed, index: number): Promise<void> {
  const root = join(bed.host(index).dir, 'docker');
  await bed.stopEngine(index, 'SIGTERM');
  await sh(
    bed,
    index,
    `sh ${join(REPO, 'cli/install/volumes.sh')} copy ${root} ${Math.ceil(GIGABYTES * 1.5 + 4) * 2 ** 30}
    rm -r ${root}/volumes; mkdir ${root}/volumes
    mount --bind ${root} ${root}; mount --make-shared ${root}
    mount -o loop ${root}/volumes.xfs ${root}/volumes; rm -r ${root}/volumes/.shoal-copy
    losetup --direct-io=on $(findmnt -no SOURCE ${root}/volumes)`,
  );
  await bed.startEngine(index);
}

/** Waits for a standby that is taken from now on, and returns its pause in seconds. */
function nextPause(bed: Bed, volume: string, since = Date.now()): Promise<number> {
  return until(`a new standby of ${volume}`, LONG_MS, async () => {
    await sleep(1_000);
    const { standby, lastPause } = (await volumesAt(bed.host(1))).find(({ name }) => name === volume) ?? {};
    const isNew = standby?.copies.some(({ takenAt }) => Date.parse(takenAt ?? '') > since);
    return isNew && lastPause ? lastPause.ms / 1_000 : undefined;
  });
}

/** Each run begins with all files in memory, and nothing left to write. */
async function speedOf(bed: Bed, pg: Postgres, runs: number): Promise<number> {
  await pg.sql('checkpoint');
  await sh(
    bed,
    await pg.place(),
    `sync; cat "$(docker volume inspect -f '{{.Mountpoint}}' ${pg.volume})"/base/*/* >/dev/null`,
  );
  return pg.tps(TPS_S * runs);
}

async function database(bed: Bed, runs: number, add: Add): Promise<void> {
  const pg = postgresOn(bed);
  const primary = bed.host(await pg.deploy(postgresFile(), Math.ceil((GIGABYTES * 1_000) / 15)));
  const onExt4 = await speedOf(bed, pg, runs);
  for (const index of [primary.index, 3 - primary.index]) await moveToFile(bed, index);
  add('pgbench_on_volumes_file_vs_ext4', 'ratio', (await speedOf(bed, pg, runs)) / onExt4);
  await pg.sql('checkpoint');
  const load = pg.load();
  try {
    const restart = await gapOf(load, () => tell(primary, 'restart', pg.service));
    const move = await gapOf(load, () =>
      sh(bed, primary.index, `shoal volume move ${pg.volume} -d --to h${3 - primary.index}`),
    );
    add('restart_downtime_s', 's', restart);
    add(`move_downtime_${SIZE}_s`, 's', move - restart);
    await tell(primary, 'volume', 'rm', pg.volume, '--host', primary.name);
    await deploy(
      bed,
      1,
      'pg',
      postgresFile({ volume: { 'x-shoal': { copies: 1, every: '30s', max_pause: '20s' } } }),
    );
    await nextPause(bed, pg.volume);
    for (let run = 0; run < runs; run++) {
      const measure = async () => add(`standby_freeze_${SIZE}_s`, 's', await nextPause(bed, pg.volume));
      add(`standby_pause_${SIZE}_s`, 's', await gapOf(load, measure));
    }
  } finally {
    await load.stop();
  }
  await tell(primary, 'rm', '--stack', 'pg');
  await sh(bed, 1, `shoal volume rm ${pg.volume}`);
}

async function manyFiles(bed: Bed, runs: number, add: Add): Promise<void> {
  const keep = {
    ...{ image: BUSYBOX_IMAGE, init: true, volumes: ['data:/data'] },
    command: ['sh', '-c', 'while sleep 1; do date >/data/now; done'],
  };
  const file = (settings?: object) =>
    JSON.stringify({ services: { keep }, volumes: { data: { 'x-shoal': settings } } });
  await deploy(bed, 1, 'many', file());
  const primary = Number(
    (await volumesAt(bed.host(1))).find(({ name }) => name === 'many_data')?.host?.slice(1),
  );
  for (const [name, from, to] of [
    ['100000', 1, 100],
    ['million', 101, 1_000],
  ] as const) {
    const fill = `for at in $(seq ${from} ${to}); do mkdir $at; seq -f $at/%g.jpg 1000 | xargs touch; done; sync; sleep 2`;
    await sh(bed, primary, `cd "$(docker volume inspect -f '{{.Mountpoint}}' many_data)"; ${fill}`);
    await deploy(bed, 1, 'many', file({ copies: 1, every: '10s', max_pause: '1m' }));
    await nextPause(bed, 'many_data');
    for (let run = 0; run < runs; run++)
      add(`standby_pause_${name}_files_s`, 's', await nextPause(bed, 'many_data'));
    add(`standby_memory_${name}_files`, 'MB', Number(await sh(bed, primary, CHILDREN_MB)));
  }
}

/** The largest of the children that copy on a host. */
const CHILDREN_MB = `ps -eo rss,args | awk '/mirror.progra[m]/ && $1 > most { most = $1 } END { print most / 1024 }'`;

export async function largeData(bed: Bed, runs: number, figures: Figures): Promise<void> {
  await startMesh(bed);
  await database(bed, runs, adder(figures));
  await manyFiles(bed, runs, adder(figures));
}
