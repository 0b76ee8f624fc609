// Volumes on xfs under a real systemd, with power cuts during their move and during copies. Each test goes on
// where the last has ended.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import type { VolumeInfo } from '../../../protocol/base/contract/api.ts';
import { loadApps } from '../../hosts/apps/images.ts';
import { ok, type Result } from '../../hosts/bed.ts';
import { running } from '../../hosts/containers.ts';
import { type Machines, raiseMachines, SLOW_MS, setUpMachines, USER } from '../../hosts/vm/machines.ts';
import { type Load, type Postgres, postgresFile, postgresOn } from '../data/postgres.ts';
import { IMAGE } from '../data/postgres-clients.ts';
import { rowsUpTo, VOLUME } from '../data/standby.ts';
import { PACKAGES } from './packages.ts';
import { typePatiently } from './patience.ts';
import { LAZY_DISK, stopAt } from './troubles.ts';

const ready = await setUpMachines(console.warn, PACKAGES);
if (!ready.ok) console.warn(`left out: virtual machines, because ${ready.why}`);

const VOLUMES = '/var/lib/docker/volumes';

const DATABASE = postgresFile({
  volume: { 'x-shoal': { copies: 1, every: '20s', max_pause: '1m' } },
  service: {
    healthcheck: { disable: true },
    environment: {
      POSTGRES_HOST_AUTH_METHOD: 'trust',
      POSTGRES_INITDB_ARGS: '--data-checksums --wal-segsize=1',
    },
  },
});

describe.skipIf(!ready.ok)('volumes on two servers', () => {
  let bed: Machines;
  let db: Postgres;
  let load: Load | undefined;
  let hasFailed = false;

  async function typed(line: string): Promise<Result> {
    const since = performance.now();
    const result = await bed.type(line);
    console.info(
      `$ ${line}\n${result.stderr}${result.stdout}(${Math.round((performance.now() - since) / 1000)} s)`,
    );
    return result;
  }
  const done = (line: string): Promise<string> => typePatiently(typed, line);
  const inside = async (index: number, script: string): Promise<string> =>
    ok(await bed.exec(index, ['sh', '-ec', script]), script);
  const poll = <T>(read: () => Promise<T>) => expect.poll(read, { timeout: SLOW_MS, interval: 5_000 });
  const add = (index: number, more = '') =>
    done(`shoal host add ${USER}@${bed.host(index).address} --install-packages ${more}`);
  const deploy = (stack: string, text: string) => {
    writeFileSync(join(bed.laptop.dir, `${stack}.json`), text);
    return done(`shoal deploy -f ~/${stack}.json --timeout 15m ${stack}`);
  };
  const volumesAt = async (index: number): Promise<VolumeInfo[]> =>
    JSON.parse((await bed.shoal(index, 'volume', 'ls', '--json')).stdout || '{}').data ?? [];
  const copiedAt = async (index: number): Promise<number> =>
    Date.parse(
      (await volumesAt(index)).find(({ name }) => name === VOLUME)?.standby?.copies[0]?.takenAt ?? '',
    );
  const untilCopied = (index: number, since = Date.now()) =>
    poll(() => copiedAt(index)).toBeGreaterThan(since);
  const untilWritten = (count = load!.rows.length) =>
    poll(async () => load!.rows.length).toBeGreaterThan(count + 3);

  beforeAll(async () => {
    bed = await raiseMachines(`vm-volumes-${process.pid}`, 2, PACKAGES);
    db = postgresOn(bed);
  });

  beforeEach(({ skip, onTestFailed }) => {
    skip(hasFailed, 'an earlier step has failed');
    onTestFailed(() => {
      hasFailed = true;
    });
  });

  afterAll(async () => {
    await load?.stop();
    await bed?.down();
  });

  it('give a new host its volumes on an empty disk', async () => {
    // A machine answers by ssh before it has booted.
    await Promise.all([1, 2].map((index) => inside(index, 'systemctl start docker')));
    await add(1);
    await Promise.all([add(2, '--volumes /dev/vdb'), loadApps(['postgres'], [bed.host(1).dockerSocket])]);
    expect(await inside(2, `findmnt -no SOURCE,FSTYPE ${VOLUMES}`)).toMatch(/^\/dev\/vdb +xfs$/);
    await loadApps(['postgres'], [bed.host(2).dockerSocket]);
  });

  it('keep a standby of PostgreSQL', async () => {
    await done('shoal host pause h2');
    await deploy('pg', DATABASE);
    await done('shoal host activate h2');
    await poll(() => db.sql('select 1')).toBe('1');
    await db.prepare();
    load = db.load({ rate: 1 });
    await untilWritten();
    await untilCopied(1);
  });

  it.each([
    ['while the file system is made', 'mkfs.xfs', 'true', 'ext2/ext3'],
    ['in the last pass', 'rsync', '! systemctl --quiet is-active docker', 'ext2/ext3'],
    ['before the former files are put aside', 'mv', 'echo "$@" | grep -q volumes.former', 'xfs'],
  ])('lose no row when the power is cut %s', async (_, program, condition, type) => {
    await inside(1, `${stopAt(program, condition)}; ${LAZY_DISK}`);
    const moving = typed(`shoal host volumes h1 2G --yes --user ${USER}`);
    const reached = inside(1, 'until [ -e /run/reached ]; do sleep 1; done');
    expect(await Promise.race([moving, reached])).toBe('');
    await bed.kill(1);
    await bed.raise(1);
    await moving;
    await untilWritten();
    expect(await inside(1, `stat -fc %T ${VOLUMES}`)).toBe(type);
  });

  it('grow the file, keep it allocated and the former files beside it, and go on with the same standby', async () => {
    expect(JSON.parse(await done(`shoal host volumes h1 3G --user ${USER}`)).data.result).toBe('grown');
    await inside(1, `test -s ${VOLUMES}.former/${VOLUME}/_data/PG_VERSION; fstrim --all || true`);
    expect(Number(await inside(1, `du -BG ${VOLUMES}.xfs | cut -d G -f 1`))).toBeGreaterThanOrEqual(3);
    expect(await inside(1, 'losetup --noheadings --output DIO')).toMatch(/^ *1$/);
    await untilCopied(1);
    expect((await volumesAt(1)).map(({ name, host }) => `${name} ${host}`)).toEqual([`${VOLUME} h1`]);
    await db.check([...load!.rows]);
  });

  it('share a folder by NFS once the deploy has named the key, and answer while its server hangs', async () => {
    const server = bed.host(1).address;
    await inside(1, `mkdir /srv/export; exportfs -o rw,no_root_squash ${server}/24:/srv/export`);
    for (const index of [1, 2])
      await inside(index, `mkdir /srv/nas; mount -t nfs ${server}:/srv/export /srv/nas`);
    const file = (more = {}) => {
      const volumes = [{ type: 'bind', source: '/srv/nas', target: '/nas', ...more }];
      return JSON.stringify({
        services: {
          web: {
            image: IMAGE,
            entrypoint: ['sleep', '1d'],
            init: true,
            volumes,
            deploy: { replicas: 2, placement: { max_replicas_per_node: 1 } },
          },
        },
      });
    };
    const plan = () => typed(`echo '${file()}' | shoal deploy --dry-run -f - nas 2>&1`);
    await poll(async () => (await plan()).stdout).toMatch(/nfs4.*shared: true/);
    await deploy('nas', file({ 'x-shoal': { shared: true } }));
    expect((await running(bed, 'nas_web')).map(({ host }) => host).sort()).toEqual([1, 2]);
    await inside(
      1,
      'nft add table ip hang; nft add chain ip hang in "{ type filter hook input priority 0; tcp dport 2049 drop; }"',
    );
    await untilCopied(2, Date.now() + 20_000);
    await inside(1, 'nft delete table ip hang');
    await done('shoal stack rm nas');
    await poll(() => running(bed, 'nas_web')).toEqual([]);
  });

  /**
   * Returns while the standby host writes a journal that is not whole. Neither kernel writes anything back by
   * itself.
   */
  async function untilMidCopy(primary: number): Promise<void> {
    await Promise.all([1, 2].map((index) => inside(index, LAZY_DISK)));
    await untilWritten();
    await untilCopied(primary);
    await Promise.all([
      inside(
        primary,
        `head -c 60M /dev/urandom >/var/tmp/ballast; cp /var/tmp/ballast ${VOLUMES}/${VOLUME}/_data`,
      ),
      inside(
        3 - primary,
        `until find ${VOLUMES}/shoal-mirrors -name 'journal-*' -size +15M | grep -q .; do sleep 0.1; done`,
      ),
    ]);
  }

  /**
   * Fails over to the standby from the primary, which is off. PostgreSQL must have all rows up to the stated
   * time.
   */
  async function failOver(standbyHost: number): Promise<void> {
    const problems = async () => JSON.parse((await bed.shoal(standbyHost, 'alerts', '--json')).stdout).data;
    await poll(problems).toContainEqual(
      expect.objectContaining({ kind: 'waits-for-data', command: 'shoal recover pg' }),
    );
    await poll(() => copiedAt(standbyHost)).toBeGreaterThan(0);
    const rows = rowsUpTo(load!.rows, await copiedAt(standbyHost));
    await load!.stop();
    ok(await bed.shoal(standbyHost, 'volume', 'use', VOLUME, `h${standbyHost}`));
    load = db.load({ rate: 1 });
    await untilWritten();
    await db.check(rows);
  }

  it('start PostgreSQL from the standby after a power cut of the primary during a copy', async () => {
    await untilMidCopy(1);
    await bed.kill(1);
    await failOver(2);
    await bed.raise(1);
  });

  it("start it from the standby after a power cut of the standby's host during a copy", async () => {
    await untilMidCopy(2);
    await bed.kill(1);
    await bed.kill(2);
    await bed.raise(1);
    await failOver(1);
    await load!.stop();
  });

  it('boot without Docker if the mount fails, and leave the volumes at `uninstall`', async () => {
    expect(await inside(1, 'shoal uninstall --yes --keep')).toContain(VOLUMES);
    await inside(1, `mv ${VOLUMES}.xfs ${VOLUMES}.away; sync`);
    await bed.kill(1);
    await bed.raise(1);
    expect(await inside(1, 'systemctl start docker 2>&1 || true')).toContain('dependency');
    expect(
      await inside(1, `systemctl is-active multi-user.target; ls -A ${VOLUMES}; ! touch ${VOLUMES}/x`),
    ).toBe('active');
    await inside(
      1,
      `mv ${VOLUMES}.away ${VOLUMES}.xfs; systemctl start docker; docker volume inspect ${VOLUME}`,
    );
  });
});
