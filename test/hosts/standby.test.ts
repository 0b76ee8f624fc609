// PostgreSQL under pgbench loses its host at a random moment, and goes on from its standby copy.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type Load, postgresOn } from '../long/data/postgres.ts';
import { failOver, rowsUpTo, standbyFile, untilRandomMoment } from '../long/data/standby.ts';
import type { Bed } from './bed.ts';
import * as scene from './scenario.ts';
import { available } from './setup.ts';

describe.skipIf(!available().ok)('a database with a standby copy', () => {
  let bed: Bed;
  let load: Load | undefined;

  beforeAll(async () => {
    bed = await scene.mesh('e2e-standby', 2, { apps: ['postgres'] });
  });

  afterAll(async () => {
    await load?.stop();
    await bed?.down();
  });

  it('recovers on the other host with all rows up to the stated age', async () => {
    const pg = postgresOn(bed);
    const primary = await pg.deploy(standbyFile());
    load = pg.load({ rate: 20 });
    const standbyHost = await untilRandomMoment(bed, primary, load);

    await bed.kill(primary);
    const { takenAtMs } = await failOver(bed, standbyHost);
    expect(await pg.place()).toBe(standbyHost);
    await pg.check(rowsUpTo(load.rows, takenAtMs));
    await load.more();
  });
});
