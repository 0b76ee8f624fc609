// A standby while the folder of its primary is replaced, and while Docker prunes its host.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type Bed, BUSYBOX_IMAGE, ok } from '../../hosts/bed.ts';
import { running } from '../../hosts/containers.ts';
import * as scene from '../../hosts/scenario.ts';
import { available } from '../../hosts/setup.ts';
import { failureOf, folderOf, problemsAt, volumeAt } from './answers.ts';
import { untilCopied, untilSetAside, VOLUME } from './standby.ts';

const file = (every: string, image = BUSYBOX_IMAGE, copies = 1): string =>
  JSON.stringify({
    services: {
      db: { image, command: ['sleep', '1000'], stop_grace_period: '1s', volumes: ['data:/data'] },
    },
    volumes: { data: { 'x-shoal': { copies, every } } },
  });

const POLL = { timeout: scene.HEAL_MS, interval: 1_000 };

describe.skipIf(!available().ok)('a standby and the folders of its hosts', () => {
  let bed: Bed;
  let [primary, standbyHost] = [0, 0];
  const sh = async (index: number, script: string): Promise<string> =>
    ok(await bed.exec(index, ['sh', '-ec', script]));
  const on = (index: number, volume = VOLUME): string => folderOf(bed.host(index), volume);
  const standby = async () => (await volumeAt(bed.host(primary), VOLUME))?.standby;

  beforeAll(async () => {
    bed = await scene.mesh('long-standby-folders', 2);
    await scene.deploy(bed, 1, 'pg', file('1s'));
    primary = (await running(bed, 'pg_db'))[0]!.host;
    standbyHost = 3 - primary;
    await sh(primary, `echo orders >${on(primary)}/rows`);
    await untilCopied(bed, primary, Date.now());
  });

  afterAll(() => bed?.down());

  it('follows a restore, and is not set aside', async () => {
    await sh(
      primary,
      `shoal volume backup ${VOLUME} >/run/saved.tar; shoal volume restore ${VOLUME} </run/saved.tar`,
    );
    await untilCopied(bed, primary, Date.now() + 3_000);
    expect(await sh(standbyHost, 'docker volume ls -q --filter name=-aside-')).toBe('');
  });

  it('stays while the folder is a new, empty one, and is set aside once a task has begun anew in that', async () => {
    await sh(primary, `data=${on(primary)}; mv $data $data.unmounted; mkdir $data`);
    await expect.poll(standby, POLL).toMatchObject({ isLate: true, why: expect.any(String) });
    await sh(primary, `echo anew >${on(primary)}/rows`);
    const aside = await untilSetAside(bed, standbyHost, 'standby');
    await untilCopied(bed, primary, Date.now());
    expect(await sh(standbyHost, `cat ${on(standbyHost, aside)}/rows`)).toBe('orders');
  });

  it('is deleted when no copy is asked for, unless its primary has got another folder since the last sync', async () => {
    const asides = async () =>
      (await sh(standbyHost, 'docker volume ls -q --filter name=-aside-')).split('\n');
    const mirrors = () => sh(standbyHost, `ls ${on(standbyHost, 'shoal-mirrors')}/standby`);
    const copyOnce = async (): Promise<void> => {
      const sinceMs = Date.now();
      await scene.deploy(bed, primary, 'pg', file('4h'));
      await untilCopied(bed, primary, sinceMs);
    };
    const before = await asides();
    await scene.deploy(bed, primary, 'pg', file('4h', BUSYBOX_IMAGE, 0), '--yes');
    await expect.poll(mirrors, POLL).toBe('');
    expect(await asides()).toEqual(before);

    await copyOnce();
    await sh(primary, `data=${on(primary)}; mv $data $data.lost; mkdir $data; echo third >$data/rows`);
    await scene.deploy(bed, primary, 'pg', file('4h', BUSYBOX_IMAGE, 0), '--yes');
    await expect.poll(mirrors, POLL).toBe('');
    const [aside = 'none'] = (await asides()).filter((name) => !before.includes(name));
    expect(await sh(standbyHost, `cat ${on(standbyHost, aside)}/rows`)).toBe('anew');
    await copyOnce();
  });

  it('gets its image from another host, and tells when none has it', async () => {
    const image = '127.0.0.1:1/own:1';
    await sh(primary, `docker tag ${BUSYBOX_IMAGE} ${image}`);
    await scene.deploy(bed, primary, 'pg', file('1h', image));
    await expect.poll(() => sh(standbyHost, `docker images -q ${image}`), POLL).not.toBe('');
    for (const index of [primary, standbyHost]) await sh(index, `docker rmi --force ${image}`);
    await expect.poll(standby, POLL).toMatchObject({ copies: [{ fault: expect.stringContaining('pg_db') }] });
  });

  it('does not fail over just after Docker has deleted it', async () => {
    const sinceMs = Date.now();
    await scene.deploy(bed, primary, 'pg', file('2h'));
    await untilCopied(bed, primary, sinceMs);
    await sh(standbyHost, 'docker volume rm shoal-mirrors');
    const refused = await failureOf(bed.host(primary), 'volume', 'use', VOLUME, `h${standbyHost}`);
    expect(refused.code).toBe('NOT_FOUND');
  });

  it('is missed without a sync or a question when Docker deletes it', async () => {
    await scene.deploy(bed, primary, 'pg', file('3h'));
    await untilCopied(bed, primary, 0);
    await bed.kill(primary);
    const advice = async () => (await problemsAt(bed.host(standbyHost), 'waits-for-data'))[0]?.command;
    const failover = 'shoal recover pg';
    await expect.poll(advice, POLL).toBe(failover);
    await sh(standbyHost, 'docker volume rm shoal-mirrors');
    await expect.poll(advice, POLL).not.toBe(failover);
    expect((await scene.cli(bed.host(standbyHost), 'volume', 'use', VOLUME, `h${standbyHost}`)).code).toBe(1);
  });
});
