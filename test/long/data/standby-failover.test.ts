// Three hosts with `failover: auto`: a late standby, the death and the return of the owner, a partition, and the deletion.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type Bed, ok, until } from '../../hosts/bed.ts';
import { running } from '../../hosts/containers.ts';
import { tell } from '../../hosts/mesh.ts';
import * as scene from '../../hosts/scenario.ts';
import { available } from '../../hosts/setup.ts';
import { type Load, postgresFile, postgresOn } from './postgres.ts';
import {
  rowsUpTo,
  standbyFile,
  untilCopied,
  untilRandomMoment,
  untilSetAside,
  VOLUME,
  volumesAt,
} from './standby.ts';

describe.skipIf(!available().ok)('PostgreSQL with failover: auto', () => {
  let bed: Bed;
  let load: Load;
  const pg = () => postgresOn(bed);
  const alerts = async (index: number): Promise<string> => (await scene.cli(bed.host(index), 'alerts')).out;

  /** Starts a second database on data that was set aside, as the guide advises. */
  async function withAside(
    name: string,
    use: (old: ReturnType<typeof postgresOn>) => Promise<void>,
  ): Promise<void> {
    await scene.deploy(
      bed,
      1,
      'old',
      postgresFile({ volume: { external: true, name }, service: { ports: [] } }),
    );
    await use(postgresOn(bed, 'old'));
    await tell(bed.host(1), 'rm', '--stack', 'old');
  }

  beforeAll(async () => {
    bed = await scene.mesh('long-failover', 3, { apps: ['postgres'] });
    await pg().deploy(standbyFile({ failover: 'auto', after: '10s' }, { labels: { tier: 'gold' } }));
    load = pg().load();
  });

  afterAll(async () => {
    await load?.stop();
    await bed?.down();
  });

  it('tells of a late standby with its cause, and of the end of that', async () => {
    const owner = await pg().place();
    await untilCopied(bed, owner, 0);
    const writer = [
      '--name',
      'stranger',
      '--network',
      'none',
      '-v',
      `${VOLUME}:/data`,
      'shoal/busybox:test',
      'sleep',
      '1000',
    ];
    ok(await bed.docker(owner, 'run', '-d', ...writer));
    await expect
      .poll(() => alerts(owner), { timeout: scene.HEAL_MS, interval: 1_000 })
      .toMatch(/standby of pg_data is late.*stranger/s);
    expect(await tell(bed.host(owner), 'volume', 'ls')).toMatch(/standby, \d+ s old, late/);
    ok(await bed.docker(owner, 'rm', '-f', 'stranger'));
    await until('the alert ends', scene.HEAL_MS, async () => !(await alerts(owner)).includes('standby'));
  });

  it('takes over from a dead owner, whose data is kept whole when it returns', async () => {
    const owner = await pg().place();
    const keeper = await untilRandomMoment(bed, owner, load);
    await bed.kill(owner);
    const rows = load.rows.splice(0);
    const { takenAtMs } = await untilCopied(bed, keeper, 0);
    expect(await pg().place()).toBe(keeper);
    await pg().check(rowsUpTo(rows, takenAtMs));
    expect(ok(await bed.docker(keeper, 'volume', 'inspect', '-f', '{{.Labels.tier}}', VOLUME))).toBe('gold');
    expect((await untilCopied(bed, keeper, Date.now())).keeper).toBe(6 - owner - keeper);

    await bed.raise(owner);
    const aside = await untilSetAside(bed, owner);
    expect(await pg().place()).toBe(keeper);
    expect(ok(await bed.docker(owner, 'volume', 'ls', '-q')).split('\n')).not.toContain(VOLUME);
    await withAside(aside, (old) => old.check(rows));
    await tell(bed.host(1), 'volume', 'prune', '--yes');
    await tell(bed.host(1), 'volume', 'rm', aside);
  });

  it('lets both sides of a partition write, and keeps what the former owner has written', async () => {
    const owner = await pg().place();
    const keeper = await untilRandomMoment(bed, owner, load);
    await bed.partition([[owner], [1, 2, 3].filter((index) => index !== owner)]);
    const both = await until('two databases run', scene.HEAL_MS, async () => {
      const found = await running(bed, pg().service);
      return found.length === 2 ? found : undefined;
    });
    const { id } = both.find(({ host }) => host === owner)!;
    ok(await bed.docker(owner, 'exec', id, 'psql', '-U', 'postgres', '-c', 'insert into ledger values (-1)'));

    await bed.healAll();
    const aside = await untilSetAside(bed, owner);
    expect(await pg().place()).toBe(keeper);
    await pg().check();
    const cutOff = 'select count(*) from ledger where id = -1';
    expect(await pg().sql(cutOff)).toBe('0');
    await withAside(aside, async (old) => expect(await old.sql(cutOff)).toBe('1'));
    await tell(bed.host(1), 'volume', 'rm', aside);
  });

  it('deletes the standby with its volume', async () => {
    const { keeper } = await untilCopied(bed, 1, Date.now());
    await load.stop();
    await tell(bed.host(1), 'rm', '--stack', 'pg');
    expect(await tell(bed.host(1), 'volume', 'rm', VOLUME)).toContain(`h${keeper}`);
    expect(await volumesAt(bed.host(1))).toEqual([]);
    for (const index of [1, 2, 3]) {
      const script = 'find "$(docker info -f {{.DockerRootDir}})/volumes" -name PG_VERSION';
      expect(ok(await bed.exec(index, ['sh', '-c', script]))).toBe('');
    }
  });
});
