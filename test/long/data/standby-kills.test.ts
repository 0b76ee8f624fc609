// Either host of a standby copy loses its power at a random moment, again and again. h1 has xfs, so the two
// kinds of pause take turns.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type Bed, ok } from '../../hosts/bed.ts';
import { tell } from '../../hosts/mesh.ts';
import * as scene from '../../hosts/scenario.ts';
import { available } from '../../hosts/setup.ts';
import { type Load, postgresOn, type Row } from './postgres.ts';
import { failOver, rowsUpTo, standbyFile, untilRandomMoment, untilSetAside } from './standby.ts';

const KILLS = Number(process.env['SHOAL_TEST_KILLS'] ?? 2);
/** Four rounds meet each victim on each file system. */
const ROUNDS = Array.from({ length: KILLS }, (_, at) => ({
  round: at + 1,
  victim: [0, 3].includes(at % 4) ? 'owner' : 'standby',
}));

describe.skipIf(!available().ok)('a standby of PostgreSQL under pgbench', () => {
  let bed: Bed;
  let load: Load;
  let primary: number;
  /** the rows that earlier failovers have kept */
  const kept: Row[] = [];

  beforeAll(async () => {
    bed = await scene.mesh('long-kills', 2, { apps: ['postgres'], xfs: [1] });
    primary = await postgresOn(bed).deploy(standbyFile());
    const type = 'stat -f -c %T "$(docker info -f {{.DockerRootDir}})/volumes"';
    expect(ok(await bed.exec(1, ['sh', '-c', type]))).toBe('xfs');
    load = postgresOn(bed).load({ rate: 20 });
  });

  afterAll(async () => {
    await load?.stop();
    await bed?.down();
  });

  it.each(ROUNDS)('recovers after kill $round, of the host of the $victim', async ({ victim }) => {
    const pg = postgresOn(bed);
    const standbyHost = await untilRandomMoment(bed, primary, load);
    if (victim === 'standby') await bed.kill(standbyHost);
    // The primary goes in any case. Otherwise its next sync would repair a damaged standby.
    await bed.kill(primary);
    const rows = load.rows.splice(0);
    if (victim === 'standby') await bed.raise(standbyHost);
    const { takenAtMs } = await failOver(bed, standbyHost);
    // The former primary boots while the database recovers.
    await bed.raise(primary, { agent: false });
    kept.push(...rowsUpTo(rows, takenAtMs));
    expect(await pg.place()).toBe(standbyHost);
    await Promise.all([pg.check(kept), bed.startAgent(primary)]);

    const aside = await untilSetAside(bed, primary);
    expect(await pg.place()).toBe(standbyHost);
    await tell(bed.host(primary), 'volume', 'rm', aside);
    primary = standbyHost;
  });
});
