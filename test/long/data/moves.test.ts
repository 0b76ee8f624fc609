// PostgreSQL moves between two real hosts under pgbench, and loses no acknowledged row.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type Bed, ok, until } from '../../hosts/bed.ts';
import * as scene from '../../hosts/scenario.ts';
import { available } from '../../hosts/setup.ts';
import { type Load, type Postgres, postgresOn } from './postgres.ts';

const ready = available();
const MOVES = 10;
const MIB = 1024 ** 2;

/** The size of the files, less what a move has sent while the database ran. */
function sparedMib(said: string): number {
  const [total = 0, sent = 0, last = 0] = ['copying', 'sent', 'last'].map((word) =>
    Number(new RegExp(`${word} ([\\d.]+) MiB`).exec(said)?.[1] ?? 0),
  );
  return total - (sent - last);
}

describe.skipIf(!ready.ok).each([
  ['ext4', []],
  ['xfs', [1, 2]],
])('PostgreSQL under pgbench on %s', (disk, xfs) => {
  let bed: Bed;
  let pg: Postgres;
  let load: Load;

  beforeAll(async () => {
    bed = await scene.mesh(`e2e-moves-${disk}`, 2, { apps: ['postgres'], xfs });
    // One test fills this disk, so it must not be the machine's.
    for (const index of xfs) expect(await sh(index, `stat -f -c %T ${volumesOn(index)}`)).toBe('xfs');
    pg = postgresOn(bed);
    await pg.deploy();
    load = pg.load();
    await load.more();
  });

  afterAll(async () => {
    await load?.stop();
    await bed?.down();
  });

  const sh = async (index: number, script: string) =>
    ok(await bed.exec(index, ['sh', '-ec', script]), script);
  const volumesOn = (index: number): string => `${bed.host(index).dir}/docker/volumes`;
  const shoal = (index: number, line: string) => scene.cli(bed.host(index), ...line.split(' '));
  const startedAt = (): Promise<string> => pg.sql('select pg_postmaster_start_time()');
  const arrived = async (index: number): Promise<number> =>
    Number.parseInt(await sh(index, `du -sB1 ${volumesOn(index)}/shoal-mirrors 2>/dev/null || true`), 10) ||
    0;

  it(`loses no acknowledged row in ${MOVES} moves, each after a clean shutdown`, async () => {
    for (let count = 1; count <= MOVES; count++) {
      const from = await pg.place();
      const [to, since] = [3 - from, Date.now()];
      const line =
        count === MOVES ? `host drain h${from} --with-data` : `volume move ${pg.volume} --to h${to}`;
      const moved = await shoal(count % 4 < 2 ? from : to, line);
      expect(moved, moved.err).toMatchObject({
        code: 0,
        err: expect.stringContaining('without stopping pg_db'),
      });
      await load.more(20);
      expect(await pg.place()).toBe(to);
      const log = await sh(to, 'docker logs $(docker ps -q --filter label=shoal.service=pg_db) 2>&1');
      expect(log).toContain('database system was shut down at');
      scene.measured(`${disk}: downtime (${/sent .*/.exec(moved.err)?.[0]})`, load.longestGapMs(since));
    }
    await pg.check([...load.rows]);
    expect(await shoal(1, `host activate h${3 - (await pg.place())}`)).toMatchObject({ code: 0 });
  });

  it.runIf(xfs.length > 0)('refuses a target without room before anything stops', async () => {
    const [from, started] = [await pg.place(), await startedAt()];
    const [folder, large] = [volumesOn(3 - from), `${volumesOn(from)}/${pg.volume}/_data/large`];
    // The volume grows instead of the disk filling up: a host with a full disk is refused before the room is counted.
    await sh(from, `fallocate -l 3G ${large}`);
    await sh(
      3 - from,
      `fallocate -l $(($(df --output=avail -B1 ${folder} | tail -1) - ${2048 * MIB})) ${folder}/full`,
    );
    const refused = await shoal(from, `volume move ${pg.volume} --to h${3 - from}`);
    await sh(3 - from, `rm ${folder}/full`);
    await sh(from, `rm ${large}`);
    expect(refused).toMatchObject({
      code: 1,
      err: expect.stringMatching(/^shoal: .*no room for .*: make room there\n$/),
    });
    expect(await startedAt()).toBe(started);
    expect((await shoal(from, 'volume ls')).out).not.toContain('unfinished');
  });

  it('serves on while the target loses its power, and the next move sends only the rest', async () => {
    const [from, started] = [await pg.place(), await startedAt()];
    const to = 3 - from;
    const move = `volume move ${pg.volume} --to h${to}`;
    // A former copy would give the move a head start.
    await shoal(from, `volume rm ${pg.volume} --host h${to}`);
    await sh(from, `dd if=/dev/urandom of=${volumesOn(from)}/${pg.volume}/_data/blob bs=1M count=100`);
    const broken = shoal(from, `${move} --bwlimit 10M`);
    await until('most files have arrived', scene.HEAL_MS, async () => (await arrived(to)) > 90 * MIB);
    await bed.kill(to);
    expect(await broken).toMatchObject({
      code: 1,
      err: expect.stringContaining(`h${to} keeps what has arrived`),
    });
    await load.more();
    expect(await startedAt()).toBe(started);
    expect((await shoal(from, 'volume ls')).out).toMatch(new RegExp(`h${to} .*unfinished move`));

    await bed.raise(to);
    await scene.untilAllAlive(bed);
    const moved = await shoal(from, move);
    expect(moved.code, moved.err).toBe(0);
    expect(sparedMib(moved.err), moved.err).toBeGreaterThan(40);
    await load.more(20);
    expect(await pg.place()).toBe(to);
    await pg.check([...load.rows]);
    const sums = [from, to].map((index) => sh(index, `md5sum < ${volumesOn(index)}/${pg.volume}/_data/blob`));
    expect(new Set(await Promise.all(sums)).size).toBe(1);
    expect((await shoal(from, 'volume ls')).out).not.toContain('unfinished');
    expect(await arrived(to)).toBeLessThan(MIB);
  });

  it.runIf(xfs.length > 0)(
    'sends only the changes on the way back, since the former copy is cloned',
    async () => {
      const from = await pg.place();
      const moved = await shoal(from, `volume move ${pg.volume} --to h${3 - from}`);
      expect(sparedMib(moved.err), moved.err).toBeGreaterThan(90);
      await load.more(20);
      await pg.check([...load.rows]);
    },
  );
});
