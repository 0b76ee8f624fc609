// PostgreSQL moves between two real hosts under pgbench, and loses no acknowledged row. h1 has ext4, and h2
// has xfs. Each test goes on where the last has ended.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { MoveProgress } from '../../../protocol/base/contract/moves.ts';
import { type Bed, ok, until } from '../../hosts/bed.ts';
import { tell } from '../../hosts/mesh.ts';
import * as scene from '../../hosts/scenario.ts';
import { available } from '../../hosts/setup.ts';
import { failureOf, volumeAt } from './answers.ts';
import { type Load, type Postgres, postgresOn } from './postgres.ts';

/** An odd number, so that the database ends on h2. */
const MOVES = 2 * Number(process.env['SHOAL_TEST_ROUND_TRIPS'] ?? 1) + 1;
const MIB = 1024 ** 2;

describe.skipIf(!available().ok)('PostgreSQL under pgbench', () => {
  let bed: Bed;
  let pg: Postgres;
  let load: Load;

  beforeAll(async () => {
    bed = await scene.mesh('e2e-moves', 2, { apps: ['postgres'], xfs: [2] });
    // One test fills this disk, so it must not be the machine's.
    expect(await sh(2, `stat -f -c %T ${volumesOn(2)}`)).toBe('xfs');
    pg = postgresOn(bed);
    ok(await bed.docker(1, 'volume', 'create', pg.volume));
    expect(await pg.deploy()).toBe(1);
    load = pg.load({ rate: 20 });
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

  const partialMoves = async (index: number) =>
    (await volumeAt(bed.host(index), pg.volume))?.partialMoves ?? [];

  /** Moves the database. Returns the size of its files, less what was sent while it ran. */
  async function sparedMib(from: number, to: number): Promise<number> {
    const move = { params: { volume: pg.volume }, body: { to: `h${to}` } };
    const steps: MoveProgress[] = [];
    for await (const line of scene.api(bed.host(from)).operation('POST /volumes/:volume/move', move))
      if ('copied' in line) steps.push(line.copied);
    const total = steps.find(({ stage }) => stage === 'first')!.totalBytes!;
    const sent = steps.find(({ stage }) => stage === 'stopped')!.bytes;
    return (total - sent) / MIB;
  }

  it('refuses a target without room before anything stops', async () => {
    const started = await startedAt();
    const [folder, large] = [volumesOn(2), `${volumesOn(1)}/${pg.volume}/_data/large`];
    // The volume grows instead of the disk filling up: a host with a full disk is refused before the room is
    // counted.
    await sh(1, `fallocate -l 3G ${large}`);
    await sh(
      2,
      `fallocate -l $(($(df --output=avail -B1 ${folder} | tail -1) - ${2048 * MIB})) ${folder}/full`,
    );
    const refused = await failureOf(bed.host(1), 'volume', 'move', pg.volume, '--to', 'h2');
    await sh(2, `rm ${folder}/full`);
    await sh(1, `rm ${large}`);
    expect(refused.message).toMatch(/room|space/);
    expect([await startedAt(), await partialMoves(1)]).toEqual([started, []]);
  });

  it(`loses no acknowledged row in ${MOVES} moves, each after a clean shutdown`, async () => {
    for (let count = 1; count <= MOVES; count++) {
      const from = await pg.place();
      const [to, since] = [3 - from, Date.now()];
      const line =
        count === MOVES ? `host drain h${from} --with-data` : `volume move ${pg.volume} --to h${to}`;
      await tell(bed.host(count % 4 < 2 ? from : to), ...line.split(' '));
      await load.more(20);
      expect(await pg.place()).toBe(to);
      const log = await sh(to, 'docker logs $(docker ps -q --filter label=shoal.service=pg_db) 2>&1');
      expect(log).toContain('database system was shut down at');
      scene.measured(`downtime of a move to h${to}`, load.longestGapMs(since));
    }
    await pg.check([...load.rows]);
    await tell(bed.host(1), 'host', 'activate', 'h1');
  });

  it('serves on while the target loses its power, and the next move sends only the rest', async () => {
    const started = await startedAt();
    // A former copy would give the move a head start.
    await tell(bed.host(2), 'volume', 'rm', pg.volume, '--host', 'h1');
    await sh(2, `dd if=/dev/urandom of=${volumesOn(2)}/${pg.volume}/_data/blob bs=1M count=100`);
    const broken = shoal(2, `volume move ${pg.volume} --to h1 --bwlimit 10M`);
    await until('most files have arrived', scene.HEAL_MS, async () => (await arrived(1)) > 90 * MIB);
    await bed.kill(1);
    expect((await broken).code).toBe(1);
    await load.more();
    expect(await startedAt()).toBe(started);
    expect(await partialMoves(2)).toMatchObject([{ host: 'h1' }]);

    await bed.raise(1);
    await scene.untilAllAlive(bed);
    expect(await sparedMib(2, 1)).toBeGreaterThan(40);
    await load.more(20);
    expect(await pg.place()).toBe(1);
    const sums = [1, 2].map((index) => sh(index, `md5sum < ${volumesOn(index)}/${pg.volume}/_data/blob`));
    expect(new Set(await Promise.all(sums)).size).toBe(1);
    expect(await partialMoves(2)).toEqual([]);
    expect(await arrived(1)).toBeLessThan(MIB);
  });

  it('sends only the changes on the way back, since xfs clones the former copy, and still has all rows', async () => {
    expect(await sparedMib(1, 2)).toBeGreaterThan(90);
    await load.more(20);
    await pg.check([...load.rows]);
  });
});
