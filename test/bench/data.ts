/**
 * Measures moves and standby copies: a large file beside `tar | nc`, and PostgreSQL under pgbench on ext4 and
 * on xfs.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { type Bed, BUSYBOX_IMAGE, ok, raiseBed, until } from '../hosts/bed.ts';
import { running } from '../hosts/containers.ts';
import { formMesh, tell } from '../hosts/mesh.ts';
import { cli, deploy, HEAL_MS, timed, untilAllAlive } from '../hosts/scenario.ts';
import { type Load, type Postgres, postgresFile, postgresOn } from '../long/data/postgres.ts';
import { untilCopied } from '../long/data/standby.ts';
import { childrenCpuSeconds, cpuSeconds } from './cost.ts';
import type { Figures } from './figures.ts';

export const DATA_TOOLS = ['nc', 'mkfs.xfs', 'rsync'] as const;

/** Size of the large file. The database's tables take a quarter of that. */
const MEGABYTES = Number(process.env['SHOAL_TEST_MEGABYTES'] ?? 1_000);
const SCALE = Math.ceil(MEGABYTES / 4 / 15);
const PAUSE_EVERY_S = 4;
/** Each run of pgbench lasts one interval, so it includes one pass. */
const TPS_EVERY_S = 15;

export type Add = (name: string, unit: string, value: number) => void;

export const adder =
  (figures: Figures, suffix = ''): Add =>
  (name, unit, value) => {
    const full = name.replace(/(_s)?$/, `${suffix}$1`);
    figures.add(full, unit, value);
    process.stderr.write(`data: ${full} ${value.toFixed(2)}\n`);
  };

export async function data(bed: Bed, runs: number, figures: Figures): Promise<void> {
  await startMesh(bed);
  await largeFile(bed, runs, adder(figures));
  await database(bed, runs, adder(figures));
  await raiseBed({ name: bed.name, hosts: 2, apps: ['postgres'], xfs: [1, 2] });
  await startMesh(bed);
  await database(bed, runs, adder(figures, '_xfs'));
}

export async function startMesh(bed: Bed): Promise<void> {
  await Promise.all(bed.hosts().map(({ index }) => bed.startAgent(index)));
  await formMesh(bed);
  await untilAllAlive(bed);
}

async function largeFile(bed: Bed, runs: number, add: Add): Promise<void> {
  const sh = async (index: number, script: string) =>
    ok(await bed.exec(index, ['sh', '-ec', script]), script);
  const command = ['sh', '-c', 'trap exit TERM; sleep 86400 & wait'];
  const services = { keep: { image: BUSYBOX_IMAGE, command, volumes: ['data:/data'] } };
  await deploy(bed, 1, 'large', JSON.stringify({ services, volumes: { data: null } }));
  const place = async (): Promise<number> =>
    (await until('the task runs', HEAL_MS, async () => (await running(bed, 'large_keep'))[0])).host;
  const folder = `"$(docker volume inspect -f '{{.Mountpoint}}' large_data)"`;
  await sh(await place(), `dd if=/dev/urandom of=${folder}/blob bs=1000000 count=${MEGABYTES}`);
  for (let run = 0; run < runs; run++) {
    const from = await place();
    const { index: to, name, address, dir } = bed.host(3 - from);
    await sh(to, `sync; mkdir ${dir}/plain`);
    const received = sh(to, `nc -dl 9000 | tar -C ${dir}/plain -xf -`);
    await sh(to, 'until ss -ltn | grep -q :9000; do sleep 0.05; done');
    const plainMs = await timed(() =>
      Promise.all([received, sh(from, `tar -C ${folder} -cf - . | nc -N ${address} 9000`)]),
    );
    const syncMs = await timed(() => sh(to, `sync -f ${dir}/plain`));
    await sh(to, `rm -r ${dir}/plain; sync`);

    const cpu = () => [from, to].map(bed.agentPid).map((pid) => cpuSeconds(pid) + childrenCpuSeconds(pid));
    const before = cpu();
    const moveMs = await timed(() =>
      tell(bed.host(from), 'volume', 'move', 'large_data', '-d', '--to', name),
    );
    await place();
    // The children end just after the command.
    await sleep(500);
    const used = cpu().map((seconds, at) => seconds - before[at]!);
    add('move_s', 's', moveMs / 1_000);
    add('move_vs_tar_nc', 'ratio', moveMs / plainMs);
    add('move_vs_tar_nc_and_sync', 'ratio', moveMs / (plainMs + syncMs));
    add('move_cpu_s_per_gb', 's', (Math.max(...used) * 1_000) / MEGABYTES);
    await tell(bed.host(to), 'volume', 'rm', 'large_data', '--host', `h${from}`);
  }
  await tell(bed.host(1), 'rm', '--stack', 'large');
}

/** Returns the longest time without an acknowledged row during an action, in seconds. */
export async function gapOf(load: Load, action: () => Promise<unknown>): Promise<number> {
  await load.more();
  const since = Date.now();
  await action();
  await load.more(10);
  return load.longestGapMs(since) / 1_000;
}

async function database(bed: Bed, runs: number, add: Add): Promise<void> {
  const pg = postgresOn(bed);
  await pg.deploy(postgresFile(), SCALE);
  await pg.sql('checkpoint');
  const load = pg.load();
  try {
    for (let run = 0; run < runs; run++) {
      const from = bed.host(await pg.place());
      add('restart_downtime_s', 's', await gapOf(load, () => tell(from, 'restart', pg.service)));
      const move = () => tell(from, 'volume', 'move', pg.volume, '--to', `h${3 - from.index}`);
      add('move_downtime_s', 's', await gapOf(load, move));
      await tell(from, 'volume', 'rm', pg.volume, '--host', from.name);
    }
  } finally {
    await load.stop();
  }
  await pg.check(load.rows);
  await standby(bed, pg, runs, add);
}

async function standby(bed: Bed, pg: Postgres, runs: number, add: Add): Promise<void> {
  const standbyHost = bed.host(3 - (await pg.place()));
  const copyEvery = (seconds: number) =>
    deploy(bed, 1, 'pg', postgresFile({ volume: { 'x-shoal': { copies: 1, every: `${seconds}s` } } }));
  /** Waits for a copy that is taken from now on, and returns its time. */
  const nextCopy = async (since = Date.now()) => (await untilCopied(bed, standbyHost.index, since)).takenAtMs;

  const without = await pg.tps(TPS_EVERY_S);
  const deployedAt = Date.now();
  await copyEvery(TPS_EVERY_S);
  await nextCopy(deployedAt);
  add('pgbench_with_standby_vs_without', 'ratio', (await pg.tps(TPS_EVERY_S)) / without);

  await copyEvery(PAUSE_EVERY_S);
  const load = pg.load();
  try {
    await nextCopy();
    for (let run = 0; run < runs; run++) add('standby_pause_s', 's', await gapOf(load, nextCopy));
    await failOver(bed, pg, load, add);
  } finally {
    await load.stop();
  }
}

/** Waits for a new standby copy, cuts the power of the database's host, and has the other one take over. */
export async function failOver(bed: Bed, pg: Postgres, load: Load, add: Add): Promise<void> {
  const standbyHost = bed.host(3 - (await pg.place()));
  const takenAt = (await untilCopied(bed, standbyHost.index, Date.now())).takenAtMs;
  let askedAt = 0;
  const takeOver = async (): Promise<void> => {
    await bed.kill(3 - standbyHost.index);
    await until('the takeover is accepted', HEAL_MS, async () => {
      askedAt = Date.now();
      return (await cli(standbyHost, 'volume', 'use', pg.volume, standbyHost.name)).code === 0;
    });
  };
  add('failover_from_loss_s', 's', await gapOf(load, takeOver));
  add('failover_s', 's', (load.rows.find(({ atMs }) => atMs > askedAt)!.atMs - askedAt) / 1_000);
  await pg.check(load.rows.filter(({ atMs }) => atMs < takenAt));
}
