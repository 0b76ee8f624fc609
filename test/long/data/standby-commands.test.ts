// Two standbys of a task with two volumes, while operators move, restore and delete things around them.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type Bed, BUSYBOX_IMAGE, ok, until } from '../../hosts/bed.ts';
import { running } from '../../hosts/containers.ts';
import { tell } from '../../hosts/mesh.ts';
import * as scene from '../../hosts/scenario.ts';
import { available } from '../../hosts/setup.ts';
import { takeOver, untilSetAside, VOLUME, volumesAt } from './standby.ts';

/** Each number goes to both volumes, so a copy of one moment has as many lines in both, or one more in the first. */
const WRITER =
  'wc -l </data/rows >/data/found; wc -l </logs/rows >/logs/found; while :; do echo >>/data/rows; echo >>/logs/rows; sleep 0.02; done';

const FILE = JSON.stringify({
  services: {
    db: {
      image: BUSYBOX_IMAGE,
      command: ['sh', '-c', WRITER],
      stop_grace_period: '1s',
      volumes: ['data:/data', 'logs:/logs'],
    },
  },
  volumes: { data: { 'x-shoal': { copies: 2, every: '2s' } }, logs: null },
});

describe.skipIf(!available().ok)('two standbys of two volumes', () => {
  let bed: Bed;
  const task = () =>
    until('one task runs', scene.HEAL_MS, async () => {
      const [only, ...others] = await running(bed, 'pg_db');
      return others.length === 0 ? only : undefined;
    });
  const inTask = async (script: string): Promise<string> => {
    const { host, id } = await task();
    return ok(await bed.docker(host, 'exec', id, 'sh', '-c', script));
  };

  /** Waits until both other hosts have a copy of both volumes from after this call. Returns the owner and one of those hosts. */
  async function untilBothCopied(): Promise<{ owner: number; keeper: number }> {
    const [sinceMs, { host: owner }] = [Date.now(), await task()];
    await until('both standbys are new', scene.HEAL_MS, async () => {
      const copies = (await volumesAt(bed.host(owner))).flatMap(({ standby }) => standby?.copies ?? []);
      return copies.length === 4 && copies.every(({ takenAt }) => Date.parse(takenAt ?? '') > sinceMs);
    });
    return { owner, keeper: (owner % 3) + 1 };
  }

  beforeAll(async () => {
    bed = await scene.mesh('long-standbys', 3);
    await scene.deploy(bed, 1, 'pg', FILE);
  });

  afterAll(() => bed?.down());

  it('refuses to delete a standby that is asked for, or to take over from a healthy owner', async () => {
    const { owner, keeper } = await untilBothCopied();
    const refusal = async (...args: string[]): Promise<string> =>
      (await scene.cli(bed.host(owner), 'volume', ...args)).err;
    expect(await refusal('rm', VOLUME, '--host', `h${keeper}`)).toContain('deploy it without `copies`');
    expect(await refusal('use', VOLUME, `h${keeper}`)).toContain('shoal volume move');
  });

  it('goes on after the death of either agent, and after the standbys were deleted by Docker', async () => {
    const { owner, keeper } = await untilBothCopied();
    for (const index of [owner, keeper]) await bed.stopAgent(index, 'SIGKILL');
    ok(await bed.docker(keeper, 'volume', 'rm', 'shoal-mirrors'));
    await Promise.all([owner, keeper].map((index) => bed.startAgent(index)));
    await untilBothCopied();
  });

  it('follows a move to the host of a standby, and sets nothing aside', async () => {
    const { keeper } = await untilBothCopied();
    await tell(bed.host(1), 'volume', 'move', VOLUME, '--to', `h${keeper}`);
    expect((await untilBothCopied()).owner).toBe(keeper);
    expect((await volumesAt(bed.host(1))).map(({ name }) => name)).toEqual([VOLUME, 'pg_logs']);
  });

  it('takes over both volumes as they were at one moment, with the files of a restore', async () => {
    const { host } = await task();
    await inTask('echo saved >/data/mark');
    ok(await bed.exec(host, ['sh', '-c', `shoal volume backup ${VOLUME} >/run/saved.tar`]));
    await inTask('echo later >/data/mark');
    await untilBothCopied();
    ok(await bed.exec(host, ['sh', '-c', `shoal volume restore ${VOLUME} </run/saved.tar`]));
    const gap = async (): Promise<number> =>
      Number(await inTask('echo $(($(cat /data/found) - $(cat /logs/found)))'));
    const before = await gap();
    const { owner, keeper } = await untilBothCopied();

    await bed.kill(owner);
    const taken = await takeOver(bed, keeper);
    expect((await task()).host).toBe(taken.keeper);
    expect(await inTask('cat /data/mark')).toBe('saved');
    expect([0, 1]).toContain((await gap()) - before);
    await bed.raise(owner);
    await untilSetAside(bed, owner);
    await untilBothCopied();
  });

  it('keeps the standby of a volume that its owner has lost, and takes over with it', async () => {
    const { owner, keeper } = await untilBothCopied();
    await bed.stopAgent(owner);
    ok(await bed.exec(owner, ['sh', '-c', `docker rm -f $(docker ps -aq) && docker volume rm ${VOLUME}`]));
    await bed.startAgent(owner);
    await scene.untilAllAlive(bed);
    await expect
      .poll(() => tell(bed.host(keeper), 'ps'), { interval: 1_000 })
      .toContain(`shoal volume use ${VOLUME}`);
    expect((await scene.cli(bed.host(1), 'volume', 'rm', VOLUME)).err).toContain('last data');
    await tell(bed.host(1), 'volume', 'use', VOLUME, `h${keeper}`);
    expect(await inTask('cat /data/mark')).toBe('saved');
  });
});
