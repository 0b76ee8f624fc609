// A stack with a migration on three hosts: a failover by hand under the fence, its undo, and the cleanup
// (rules D27 to D31).
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type Bed, ok, until } from '../../hosts/bed.ts';
import { BUSYBOX_IMAGE } from '../../hosts/images.ts';
import { api, cli, deploy, HEAL_MS, mesh, untilAllAlive } from '../../hosts/scenario.ts';
import { available } from '../../hosts/setup.ts';
import { folderOf, volumeAt, volumesAt } from './answers.ts';

const WAIT = { timeout: HEAL_MS, interval: 500 };
const VOLUME = 'shop_data';

/** `db` keeps the version of its schema in a file, and `migrate` sets it over the network. */
const shop = (version: number, place: string[] = []): string => {
  const service = (script: string) => ({ image: BUSYBOX_IMAGE, command: ['sh', '-c', script] });
  const deploy = { placement: { constraints: place } };
  const db = service('trap exit TERM; nc -ll -p 7000 -e sh -c "head -n 1 >> /data/schema" & wait');
  const migrate = service(`until echo ${version} | nc db 7000; do sleep 1; done`);
  const web = service(`trap exit TERM; sleep 9999${version} & wait`);
  return JSON.stringify({
    services: {
      db: { ...db, volumes: ['data:/data', 'logs:/logs'] },
      migrate: { ...migrate, deploy, restart: 'no', depends_on: ['db'] },
      web: { ...web, deploy, depends_on: { migrate: { condition: 'service_completed_successfully' } } },
    },
    volumes: { data: { 'x-shoal': { copies: 1, every: '5m', failover: 'fenced', after: '1h' } }, logs: {} },
  });
};

describe.skipIf(!available().ok)('shoal failover', () => {
  let bed: Bed;
  let [primary, standbyHost, third] = [0, 0, 0];
  const schemaOn = async (index: number): Promise<string> =>
    (await bed.exec(index, ['tail', '-n1', `${folderOf(bed.host(index), VOLUME)}/schema`])).stdout.trim();
  const incidents = async () =>
    (await api(bed.host(third)).call('GET /alerts', {})).data.filter(
      ({ subject }) => subject.type === 'stack',
    );
  const failover = (index: number, ...words: string[]) =>
    bed.exec(index, ['shoal', 'failover', 'shop', '--yes', ...words], { timeoutMs: 120_000 });

  beforeAll(async () => {
    bed = await mesh('long-failover-stack', 3);
    await deploy(bed, 1, 'shop', shop(1));
    const { host, standby } = await until('the standby is complete', HEAL_MS, async () => {
      const volume = await volumeAt(bed.host(1), VOLUME);
      return volume?.standby?.copies[0]?.takenAt ? volume : undefined;
    });
    primary = Number(host?.slice(1));
    standbyHost = Number(standby?.copies[0]?.host.slice(1));
    third = 6 - primary - standbyHost;
    await until('the primary is fenced', HEAL_MS, async () =>
      (await cli(bed.host(standbyHost), 'whatif')).out.includes('failover would happen'),
    );
  });

  afterAll(() => bed?.down());

  it('is refused on a standby host that is cut off', async () => {
    await bed.partition([[standbyHost], [primary, third]]);
    await expect
      .poll(async () => (await failover(standbyHost)).stderr, WAIT)
      .toContain('cannot reach a majority');
    const used = await bed.shoal(standbyHost, 'volume', 'use', VOLUME, `h${standbyHost}`);
    expect(used).toMatchObject({ code: 1, stderr: expect.stringContaining('may still be writing') });
  });

  it('waits for the fence, and repeats the migration that the standby has missed', async () => {
    await deploy(bed, primary, 'shop', shop(2, [`node.hostname==h${third}`]));
    await expect.poll(() => schemaOn(primary), WAIT).toBe('2');
    await bed.kill(primary);
    await bed.healAll();
    await expect
      .poll(async () => (await bed.shoal(third, 'why', 'shop_db')).stdout, WAIT)
      .toContain('shoal recover shop');
    const done = await failover(third);
    expect(ok(done)).toContain(`shop runs with its data on h${standbyHost}`);
    expect(done.stderr).toContain('shop_migrate has run again');
    expect(await schemaOn(standbyHost)).toBe('2');
    expect(await incidents()).toHaveLength(1);
  });

  it('is undone once the primary is back, and leaves nothing after --keep --delete', async () => {
    const asides = async () =>
      (await volumesAt(bed.host(third))).filter(({ aside }) => aside?.kind === 'owner');
    await bed.raise(primary);
    await untilAllAlive(bed);
    await expect
      .poll(async () => (await bed.shoal(third, 'failover', 'shop', '--undo')).stderr, WAIT)
      .toContain('add --yes');
    expect(ok(await failover(third, '--undo'))).toContain(`shop runs with its data on h${primary}`);
    expect([await schemaOn(primary), await incidents()]).toEqual(['2', []]);
    await expect
      .poll(async () => (await volumeAt(bed.host(third), 'shop_logs'))?.copies, WAIT)
      .toHaveLength(1);
    expect(await asides()).toHaveLength(2);
    ok(await failover(third, '--keep', '--delete'));
    expect(await asides()).toEqual([]);
  });
});
