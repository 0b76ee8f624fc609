// A standby while the folder of its owner is replaced, and while Docker prunes its host.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type Bed, BUSYBOX_IMAGE, ok } from '../../hosts/bed.ts';
import { running } from '../../hosts/containers.ts';
import * as scene from '../../hosts/scenario.ts';
import { available } from '../../hosts/setup.ts';
import { failureOf, folderOf, troublesAt, volumeAt } from './answers.ts';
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
  let [owner, keeper] = [0, 0];
  const sh = async (index: number, script: string): Promise<string> =>
    ok(await bed.exec(index, ['sh', '-ec', script]));
  const on = (index: number, volume = VOLUME): string => folderOf(bed.host(index), volume);
  const standby = async () => (await volumeAt(bed.host(owner), VOLUME))?.standby;

  beforeAll(async () => {
    bed = await scene.mesh('long-standby-folders', 2);
    await scene.deploy(bed, 1, 'pg', file('1s'));
    owner = (await running(bed, 'pg_db'))[0]!.host;
    keeper = 3 - owner;
    await sh(owner, `echo orders >${on(owner)}/rows`);
    await untilCopied(bed, owner, Date.now());
  });

  afterAll(() => bed?.down());

  it('follows a restore, and is not set aside', async () => {
    await sh(
      owner,
      `shoal volume backup ${VOLUME} >/run/saved.tar; shoal volume restore ${VOLUME} </run/saved.tar`,
    );
    await untilCopied(bed, owner, Date.now() + 3_000);
    expect(await sh(keeper, 'docker volume ls -q --filter name=-aside-')).toBe('');
  });

  it('stays while the folder is a new, empty one, and is set aside once a task has begun anew in that', async () => {
    await sh(owner, `data=${on(owner)}; mv $data $data.unmounted; mkdir $data`);
    await expect.poll(standby, POLL).toMatchObject({ isLate: true, why: expect.any(String) });
    await sh(owner, `echo anew >${on(owner)}/rows`);
    const aside = await untilSetAside(bed, keeper, 'standby');
    await untilCopied(bed, owner, Date.now());
    expect(await sh(keeper, `cat ${on(keeper, aside)}/rows`)).toBe('orders');
  });

  it('is deleted when no copy is asked for, unless its owner has got another folder since the last sync', async () => {
    const asides = async () => (await sh(keeper, 'docker volume ls -q --filter name=-aside-')).split('\n');
    const mirrors = () => sh(keeper, `ls ${on(keeper, 'shoal-mirrors')}/standby`);
    const copyOnce = async (): Promise<void> => {
      const sinceMs = Date.now();
      await scene.deploy(bed, owner, 'pg', file('4h'));
      await untilCopied(bed, owner, sinceMs);
    };
    const before = await asides();
    await scene.deploy(bed, owner, 'pg', file('4h', BUSYBOX_IMAGE, 0));
    await expect.poll(mirrors, POLL).toBe('');
    expect(await asides()).toEqual(before);

    await copyOnce();
    await sh(owner, `data=${on(owner)}; mv $data $data.lost; mkdir $data; echo third >$data/rows`);
    await scene.deploy(bed, owner, 'pg', file('4h', BUSYBOX_IMAGE, 0));
    await expect.poll(mirrors, POLL).toBe('');
    const [aside = 'none'] = (await asides()).filter((name) => !before.includes(name));
    expect(await sh(keeper, `cat ${on(keeper, aside)}/rows`)).toBe('anew');
    await copyOnce();
  });

  it('gets its image from another host, and tells when none has it', async () => {
    const image = '127.0.0.1:1/own:1';
    await sh(owner, `docker tag ${BUSYBOX_IMAGE} ${image}`);
    await scene.deploy(bed, owner, 'pg', file('1h', image));
    await expect.poll(() => sh(keeper, `docker images -q ${image}`), POLL).not.toBe('');
    for (const index of [owner, keeper]) await sh(index, `docker rmi --force ${image}`);
    await expect.poll(standby, POLL).toMatchObject({ copies: [{ fault: expect.stringContaining('pg_db') }] });
  });

  it('does not take over just after Docker has deleted it', async () => {
    const sinceMs = Date.now();
    await scene.deploy(bed, owner, 'pg', file('2h'));
    await untilCopied(bed, owner, sinceMs);
    await sh(keeper, 'docker volume rm shoal-mirrors');
    const refused = await failureOf(bed.host(owner), 'volume', 'use', VOLUME, `h${keeper}`);
    expect(refused.code).toBe('NOT_FOUND');
  });

  it('is missed without a sync or a question when Docker deletes it', async () => {
    await scene.deploy(bed, owner, 'pg', file('3h'));
    await untilCopied(bed, owner, 0);
    await bed.kill(owner);
    const advice = async () => (await troublesAt(bed.host(keeper), 'waits-for-data'))[0]?.command;
    const takeover = 'shoal failover pg';
    await expect.poll(advice, POLL).toBe(takeover);
    await sh(keeper, 'docker volume rm shoal-mirrors');
    await expect.poll(advice, POLL).not.toBe(takeover);
    expect((await scene.cli(bed.host(keeper), 'volume', 'use', VOLUME, `h${keeper}`)).code).toBe(1);
  });
});
