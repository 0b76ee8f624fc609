// Two standbys of a task with two volumes and `failover: unfenced`. Each test goes on where the last has
// ended.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type Bed, BUSYBOX_IMAGE, ok, until } from '../../hosts/bed.ts';
import { running } from '../../hosts/containers.ts';
import { tell } from '../../hosts/mesh.ts';
import * as scene from '../../hosts/scenario.ts';
import { available } from '../../hosts/setup.ts';
import { folderOf, problemsAt } from './answers.ts';
import { untilSetAside, VOLUME, volumesAt } from './standby.ts';

/**
 * Each number goes to both volumes, so a copy of one moment has as many lines in both, or one more in the
 * first.
 */
const WRITER =
  'wc -l </data/rows >/data/found; wc -l </logs/rows >/logs/found; while :; do echo >>/data/rows; echo >>/logs/rows; sleep 0.05; done';

const FILE = JSON.stringify({
  services: {
    db: {
      image: BUSYBOX_IMAGE,
      command: ['sh', '-c', WRITER],
      stop_grace_period: '1s',
      volumes: ['data:/data', 'logs:/logs'],
    },
  },
  volumes: {
    data: {
      labels: { tier: 'gold' },
      'x-shoal': { copies: 2, every: '2s', failover: 'unfenced', after: '10s' },
    },
    logs: null,
  },
});

const POLL = { timeout: scene.HEAL_MS, interval: 500 };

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

  /**
   * Waits until both other hosts have a copy of both volumes from after this call. Returns the primary and
   * one of those hosts.
   */
  async function untilBothCopied(): Promise<{ primary: number; standbyHost: number }> {
    const [sinceMs, { host: primary }] = [Date.now(), await task()];
    await until('both standbys are new', scene.HEAL_MS, async () => {
      const copies = (await volumesAt(bed.host(primary))).flatMap(({ standby }) => standby?.copies ?? []);
      return copies.length === 4 && copies.every(({ takenAt }) => Date.parse(takenAt ?? '') > sinceMs);
    });
    return { primary, standbyHost: (primary % 3) + 1 };
  }

  beforeAll(async () => {
    bed = await scene.mesh('long-standbys', 3);
    await scene.deploy(bed, 1, 'pg', FILE);
  });

  afterAll(() => bed?.down());

  async function removeAsides(): Promise<void> {
    const asides = async () => (await volumesAt(bed.host(1))).filter(({ aside }) => aside);
    const ofPrimaries = async () => (await asides()).filter(({ aside }) => aside?.kind === 'owner');
    await expect.poll(ofPrimaries, POLL).toHaveLength(2);
    for (const { name } of await asides()) await tell(bed.host(1), 'volume', 'rm', name);
  }

  const markIn = (index: number, volume: string): string =>
    readFileSync(join(folderOf(bed.host(index), volume), 'mark'), 'utf8').trim();

  it('tells of a late standby with its cause, and of the end of that', async () => {
    const { primary } = await untilBothCopied();
    const causes = async () =>
      (await problemsAt(bed.host(primary), 'standby-late')).map(({ cause }) => cause);
    const writer = `--name stranger --network none -v ${VOLUME}:/data ${BUSYBOX_IMAGE} sleep 1000`;
    ok(await bed.docker(primary, 'run', '-d', ...writer.split(' ')));
    await expect.poll(causes, POLL).toEqual([expect.stringContaining('stranger')]);
    ok(await bed.docker(primary, 'rm', '-f', 'stranger'));
    await expect.poll(causes, POLL).toEqual([]);
  });

  it('goes on after the death of either agent, and after the standbys were deleted by Docker', async () => {
    const { primary, standbyHost } = await untilBothCopied();
    for (const index of [primary, standbyHost]) await bed.stopAgent(index, 'SIGKILL');
    ok(await bed.docker(standbyHost, 'volume', 'rm', 'shoal-mirrors'));
    await Promise.all([primary, standbyHost].map((index) => bed.startAgent(index)));
    await untilBothCopied();
  });

  it('follows a move to the host of a standby, and sets nothing aside', async () => {
    const { standbyHost } = await untilBothCopied();
    await tell(bed.host(1), 'volume', 'move', VOLUME, '--to', `h${standbyHost}`);
    expect((await untilBothCopied()).primary).toBe(standbyHost);
    expect((await volumesAt(bed.host(1))).map(({ name }) => name)).toEqual([VOLUME, 'pg_logs']);
  });

  it('fails over both volumes as they were at one moment, with their labels and the files of a restore', async () => {
    const { host } = await task();
    await inTask('echo saved >/data/mark');
    ok(await bed.exec(host, ['sh', '-c', `shoal volume backup ${VOLUME} >/run/saved.tar`]));
    await inTask('echo later >/data/mark');
    await untilBothCopied();
    ok(await bed.exec(host, ['sh', '-c', `shoal volume restore ${VOLUME} </run/saved.tar`]));
    const gap = async (): Promise<number> =>
      Number(await inTask('echo $(($(cat /data/found) - $(cat /logs/found)))'));
    const before = await gap();
    const { primary } = await untilBothCopied();

    await bed.kill(primary);
    const { host: standbyHost } = await task();
    expect(await inTask('cat /data/mark')).toBe('saved');
    expect([0, 1]).toContain((await gap()) - before);
    expect(ok(await bed.docker(standbyHost, 'volume', 'inspect', '-f', '{{.Labels.tier}}', VOLUME))).toBe(
      'gold',
    );

    await bed.raise(primary);
    const aside = await untilSetAside(bed, primary);
    expect((await untilBothCopied()).primary).toBe(standbyHost);
    expect(ok(await bed.docker(primary, 'volume', 'ls', '-q')).split('\n')).not.toContain(VOLUME);
    await tell(bed.host(1), 'volume', 'prune', '--yes');
    expect(markIn(primary, aside)).toBe('saved');
    await removeAsides();
  });

  it('lets both sides of a partition write, and keeps what the former primary has written', async () => {
    const { primary } = await untilBothCopied();
    const { id } = await task();
    await bed.partition([[primary], [1, 2, 3].filter((index) => index !== primary)]);
    await expect.poll(() => running(bed, 'pg_db'), POLL).toHaveLength(2);
    ok(await bed.docker(primary, 'exec', id, 'sh', '-c', 'echo cut off >/data/mark'));

    await bed.healAll();
    const aside = await untilSetAside(bed, primary);
    expect((await untilBothCopied()).primary).not.toBe(primary);
    expect([await inTask('cat /data/mark'), markIn(primary, aside)]).toEqual(['saved', 'cut off']);
    await removeAsides();
  });

  it('deletes the standbys with their volumes', async () => {
    await tell(bed.host(1), 'rm', '--stack', 'pg');
    await tell(bed.host(1), 'volume', 'rm', VOLUME, 'pg_logs');
    expect(await volumesAt(bed.host(1))).toEqual([]);
    for (const { index, dir } of bed.hosts())
      expect(ok(await bed.exec(index, ['find', join(dir, 'docker/volumes'), '-name', 'rows']))).toBe('');
  });
});
