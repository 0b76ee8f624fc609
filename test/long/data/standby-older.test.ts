// PostgreSQL takes over in a mesh whose third host runs release 0.2, which knows nothing of standbys.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type Bed, ok, prepareImages, raiseBed, until } from '../../hosts/bed.ts';
import { running } from '../../hosts/containers.ts';
import { formMesh, tell } from '../../hosts/mesh.ts';
import * as scene from '../../hosts/scenario.ts';
import { prepareRelease, startReleasedAgent } from '../upgrade/released.ts';
import { type Load, postgresOn } from './postgres.ts';
import {
  rowsUpTo,
  standbyFile,
  takeOver,
  untilCopied,
  untilRandomMoment,
  untilSetAside,
  VOLUME,
  volumesAt,
} from './standby.ts';

const OLD = 3;
const ready = await prepareRelease();

describe.skipIf(!ready.ok)('standbys beside a host of 0.2', () => {
  let bed: Bed;
  let load: Load;
  const pg = () => postgresOn(bed);

  /** Waits until the older host knows the new home, and checks that it has begun no volume of its own. */
  async function expectFollowed(owner: number): Promise<void> {
    await until('the older host knows the home', scene.HEAL_MS, async () =>
      (await volumesAt(bed.host(OLD))).some(({ name, host }) => name === VOLUME && host === `h${owner}`),
    );
    expect(await pg().place()).toBe(owner);
    expect(ok(await bed.docker(OLD, 'volume', 'ls', '-q'))).toBe('');
  }

  beforeAll(async () => {
    bed = await raiseBed({ name: 'long-standby-older', hosts: 3, apps: ['postgres'] });
    await Promise.all([
      prepareImages(bed),
      bed.startAgent(1),
      bed.startAgent(2),
      startReleasedAgent(bed, OLD),
    ]);
    await formMesh(bed);
    await scene.untilAllAlive(bed);
    await tell(bed.host(1), 'host', 'drain', `h${OLD}`);
    await pg().deploy(standbyFile());
    await tell(bed.host(1), 'host', 'activate', `h${OLD}`);
    load = pg().load({ rate: 10 });
  });

  afterAll(async () => {
    await load?.stop();
    await bed?.down();
  });

  it('takes over from a dead owner, also if the older host writes the home afterwards', async () => {
    const owner = await pg().place();
    const keeper = await untilRandomMoment(bed, owner, load);
    const wrong = await scene.cli(bed.host(keeper), 'volume', 'use', VOLUME, `h${OLD}`);
    expect(wrong.err).toContain(`its standby is on h${keeper}`);
    await bed.kill(owner);
    const rows = load.rows.splice(0);
    const { takenAtMs } = await takeOver(bed, keeper);
    await expectFollowed(keeper);
    await pg().check(rowsUpTo(rows, takenAtMs));
    await tell(bed.host(OLD), 'volume', 'use', VOLUME, `h${keeper}`);

    await bed.raise(owner);
    const aside = await untilSetAside(bed, owner);
    await expectFollowed(keeper);
    expect((await untilCopied(bed, keeper, Date.now())).keeper).toBe(owner);
    await tell(bed.host(1), 'volume', 'rm', aside);
  });

  it('ends with one database after a partition in which the older host was with the owner', async () => {
    const owner = await pg().place();
    const keeper = await untilRandomMoment(bed, owner, load);
    await bed.partition([[owner, OLD], [keeper]]);
    await takeOver(bed, keeper);
    await until(
      'two databases run',
      scene.HEAL_MS,
      async () => (await running(bed, pg().service)).length === 2,
    );
    await bed.healAll();
    await untilSetAside(bed, owner);
    await expectFollowed(keeper);
    await pg().check();
  });
});
