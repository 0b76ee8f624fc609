// Moves, backups and restores on real hosts: tasks stop by their stop signal, and a copy that breaks off
// leaves no volume behind.
import { readFile } from 'node:fs/promises';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type Bed, BUSYBOX_IMAGE, ok, until } from '../../hosts/bed.ts';
import { running } from '../../hosts/containers.ts';
import * as scene from '../../hosts/scenario.ts';
import { available } from '../../hosts/setup.ts';
import { folderOf } from '../data/answers.ts';

const ready = available();

const BLOB_BYTES = 20_000_000;

/**
 * Writes a journal while it runs. Like Redis, it saves only at its stop signal, and takes a moment for that.
 * While it has a blob, it rewrites that too, so that the last sync of a move is long.
 */
const PROGRAM = `trap 'sleep 1; [ -e /big/blob ] && head -c ${BLOB_BYTES} /dev/urandom > /big/blob; echo saved >> /data/saves; exit 0' USR1
[ -e /data/broken ] && exit 3
while :; do [ -e /data/quiet ] || echo row >> /data/journal; sleep 0.2; done`;

const db = {
  image: BUSYBOX_IMAGE,
  command: ['sh', '-c', PROGRAM],
  stop_signal: 'SIGUSR1',
  restart: 'no',
  volumes: ['a:/data', 'big:/big'],
};

describe.skipIf(!ready.ok)('copies of volumes between two hosts', () => {
  let bed: Bed;
  let home: number;
  let other: number;

  const sh = (index: number, script: string) => bed.exec(index, ['sh', '-c', script]);
  const folder = (volume: string, index = home): string => folderOf(bed.host(index), volume);
  const read = (index: number, name: string): Promise<string> =>
    readFile(`${folder('m_a', index)}/${name}`, 'utf8').catch(() => '');
  const eventually = (what: string, isSo: () => Promise<boolean>) =>
    until(what, 60_000, async () => (await isSo()) || undefined);
  const volumesOn = async (index: number): Promise<string> =>
    ok(await bed.docker(index, 'volume', 'ls', '-q'))
      .replace('shoal-mirrors', '')
      .trim();

  async function writes(index: number): Promise<void> {
    const { length } = await read(index, 'journal');
    await eventually(
      `the task writes on h${index}`,
      async () => (await read(index, 'journal')).length > length + 8,
    );
  }

  const lastPass = () =>
    eventually('the task has stopped', async () => (await running(bed, 'm_db')).length === 0);
  const move = (): string => `shoal volume move m_a --to h${other} --bwlimit 5M`;

  async function agentReturns(): Promise<void> {
    await bed.startAgent(home);
    await scene.untilAllAlive(bed);
    await eventually('shoal knows that the task runs', async () =>
      (await scene.tasksAt(bed.host(home))).some(({ state }) => state === 'running'),
    );
    expect(await running(bed, 'm_db')).toHaveLength(1);
  }

  beforeAll(async () => {
    bed = await scene.mesh('e2e-copies', 2);
    await scene.deploy(bed, 1, 'm', JSON.stringify({ services: { db }, volumes: { a: null, big: null } }));
    home = (await volumesOn(1)) === '' ? 2 : 1;
    other = 3 - home;
    ok(await sh(home, `head -c ${BLOB_BYTES} /dev/urandom > ${folder('m_big')}/blob`));
  });

  afterAll(() => bed?.down());

  it('Ctrl-C during the last sync leaves no volume on the target, and the task its container', async () => {
    const [before] = await running(bed, 'm_db');
    const broken = sh(home, `echo $$ > /run/move.pid; exec ${move()}`);
    await lastPass();
    ok(await sh(home, 'kill -INT $(cat /run/move.pid)'));
    expect((await broken).code).not.toBe(0);
    await eventually('the target has no volume', async () => (await volumesOn(other)) === '');
    await writes(home);
    expect(await read(home, 'saves')).toBe('saved\n');
    expect(await running(bed, 'm_db')).toMatchObject([{ id: before!.id }]);
  });

  it('a target that lost its power has no volume, and the task starts again', async () => {
    const broken = sh(home, move());
    await lastPass();
    await bed.kill(other);
    expect((await broken).code).not.toBe(0);
    await writes(home);
    await bed.raise(other);
    await eventually('the target has no volume', async () => (await volumesOn(other)) === '');
    await scene.untilAllAlive(bed);
  });

  it('a task that was stopped for a move runs again while its agent stays dead', async () => {
    const broken = sh(other, move());
    await lastPass();
    await bed.stopAgent(home, 'SIGKILL');
    expect((await broken).code).not.toBe(0);
    await writes(home);
    await eventually('the target has no volume', async () => (await volumesOn(other)) === '');
    await agentReturns();
  });

  it('a task that was paused for a backup goes on while its agent stays dead, and --after runs', async () => {
    const slowly = '| { until [ -e /run/go ]; do sleep 0.2; done; }';
    const commands = `--before 'touch /data/quiet' --after 'echo thawed; rm /data/quiet'`;
    const backups = [sh(home, `shoal volume backup m_big ${commands} ${slowly}`)];
    await eventually(
      '--before has run',
      async () => (await sh(home, `test -e ${folder('m_a')}/quiet`)).code === 0,
    );
    // Only one of two backups gets a snapshot, so the other pauses the task.
    backups.push(...[1, 2].map(() => sh(home, `shoal volume backup m_big ${slowly}`)));
    await eventually('the task is paused', async () => ok(await bed.docker(home, 'ps')).includes('(Paused)'));
    await bed.stopAgent(home, 'SIGKILL');
    await writes(home);
    await sh(home, 'touch /run/go');
    await Promise.all(backups);
    await agentReturns();
  });

  it('what the program saves at its stop signal arrives, and the task runs there although it ended with 0', async () => {
    ok(await sh(home, `rm ${folder('m_big')}/blob; : > ${folder('m_a')}/saves; ${move()}`));
    await writes(other);
    expect(await read(other, 'saves')).toBe('saved\n');
  });

  it('a restore of a compressed backup ends when the task runs, and with 1 if it does not', async () => {
    const before = ok(await bed.docker(other, 'ps', '-q'));
    const restored = await sh(
      home,
      'shoal volume backup m_a | gzip > /run/a.tgz; shoal volume restore m_a < /run/a.tgz',
    );
    expect(restored.code, restored.stderr).toBe(0);
    expect([before, '']).not.toContain(ok(await bed.docker(other, 'ps', '-q')));
    expect(await read(other, 'saves')).toBe('saved\n');
    const own =
      'mkdir /run/own; touch /run/own/broken; tar -C /run/own -cf - . | shoal volume restore m_a --timeout 6s --json';
    const { code, stdout } = await sh(home, own);
    expect([code, JSON.parse(stdout).converged]).toEqual([1, false]);
  });

  it('a restore into a mount point, or above one, is refused before anything is stopped', async () => {
    ok(
      await sh(
        1,
        'mkdir -p /run/top/disk && mount -t tmpfs none /run/top/disk && echo kept > /run/top/disk/rows',
      ),
    );
    for (const path of ['/run/top/disk', '/run/top']) {
      const refused = await sh(1, `tar -C /run/top/disk -cf - . | shoal volume restore ${path} --host h1`);
      expect(refused).toMatchObject({
        code: 1,
        stderr: expect.stringContaining('/run/top/disk'),
      });
    }
    expect(ok(await sh(1, 'cat /run/top/disk/rows; ls -A /run/top'))).toMatch(/^kept\ndisk\s*$/);
  });
});
