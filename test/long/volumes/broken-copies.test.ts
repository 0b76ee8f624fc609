// Moves, backups and restores on real hosts: tasks stop by their stop signal, and a copy that breaks off leaves no volume behind.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type Bed, BUSYBOX_IMAGE, ok, until } from '../../hosts/bed.ts';
import * as scene from '../../hosts/scenario.ts';
import { available } from '../../hosts/setup.ts';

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
  const folder = (volume: string): string => `"$(docker volume inspect -f '{{.Mountpoint}}' ${volume})"`;
  const read = async (index: number, name: string): Promise<string> =>
    (await sh(index, `cat ${folder('m_a')}/${name}`)).stdout;
  const eventually = (what: string, isSo: () => Promise<boolean>) =>
    until(what, 60_000, async () => (await isSo()) || undefined);
  const volumesOn = async (index: number): Promise<string> =>
    ok(await bed.docker(index, 'volume', 'ls', '-q'))
      .replace('shoal-mirrors', '')
      .trim();
  const deploy = async (stack: string, file: object): Promise<void> =>
    void ok(await bed.exec(1, ['shoal', 'deploy', '-f', '-', stack], { input: JSON.stringify(file) }));

  async function writes(index: number): Promise<void> {
    const { length } = await read(index, 'journal');
    await eventually(
      `the task writes on h${index}`,
      async () => (await read(index, 'journal')).length > length + 8,
    );
  }

  const lastPass = () =>
    eventually(
      'the task has stopped',
      async () => ok(await bed.docker(home, 'ps', '-q', '--filter', 'volume=m_a')) === '',
    );
  const move = (): string => `shoal volume move m_a --to h${other} --bwlimit 5M`;

  async function agentReturns(): Promise<void> {
    await bed.startAgent(home);
    await scene.untilAllAlive(bed);
    await eventually('shoal knows that the task runs', async () =>
      / running /.test((await bed.shoal(home, 'ps', 'm_db')).stdout),
    );
    expect(
      ok(await bed.docker(home, 'ps', '-q', '--filter', 'volume=m_a'))
        .trim()
        .split('\n'),
    ).toHaveLength(1);
  }

  beforeAll(async () => {
    bed = await scene.mesh('e2e-copies', 2, { apps: ['redis'] });
    await deploy('m', { services: { db }, volumes: { a: null, big: null } });
    home = (await volumesOn(1)) === '' ? 2 : 1;
    other = 3 - home;
    ok(await sh(home, `head -c ${BLOB_BYTES} /dev/urandom > ${folder('m_big')}/blob`));
  });

  afterAll(() => bed?.down());

  it('Ctrl-C during the last sync leaves no volume on the target', async () => {
    const broken = sh(home, `echo $$ > /run/move.pid; exec ${move()}`);
    await lastPass();
    ok(await sh(home, 'kill -INT $(cat /run/move.pid)'));
    expect((await broken).code).not.toBe(0);
    await eventually('the target has no volume', async () => (await volumesOn(other)) === '');
    await writes(home);
    expect(await read(home, 'saves')).toBe('saved\n');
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

  it('Redis keeps a key that it had only in memory', async () => {
    const redis = { image: 'redis:7', volumes: ['data:/data'] };
    await deploy('cache', { services: { redis }, volumes: { data: null } });
    const ask = (...words: string[]) => bed.shoal(1, 'exec', 'cache_redis', 'redis-cli', ...words);
    await eventually('Redis takes the key', async () =>
      (await ask('set', 'order', '42')).stdout.includes('OK'),
    );
    const to = (await volumesOn(1)).includes('cache_data') ? 2 : 1;
    ok(await bed.shoal(1, 'volume', 'move', 'cache_data', '--to', `h${to}`));
    await eventually('Redis answers again', async () => (await ask('ping')).stdout.includes('PONG'));
    expect(ok(await bed.docker(to, 'ps'))).toContain('cache_redis');
    expect(ok(await ask('get', 'order')).trim()).toBe('42');
    ok(await bed.shoal(1, 'rm', '--stack', 'cache'));
  });

  it('a restore of a compressed backup ends when the task runs, and with 1 if it does not', async () => {
    const before = ok(await bed.docker(other, 'ps', '-q'));
    const restored = await sh(
      home,
      'shoal volume backup m_a | gzip > /run/a.tgz; shoal volume restore m_a < /run/a.tgz',
    );
    expect(restored).toMatchObject({ code: 0, stdout: expect.stringContaining('1 task runs') });
    expect([before, '']).not.toContain(ok(await bed.docker(other, 'ps', '-q')));
    expect(await read(other, 'saves')).toBe('saved\n');
    const own =
      'mkdir /run/own; touch /run/own/broken; tar -C /run/own -cf - . | shoal volume restore m_a --timeout 6s';
    expect(await sh(home, own)).toMatchObject({
      code: 1,
      stderr: expect.stringContaining('not all its tasks run'),
    });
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
        stderr: expect.stringContaining('/run/top/disk is a mount point'),
      });
    }
    expect(ok(await sh(1, 'cat /run/top/disk/rows; ls -A /run/top'))).toMatch(/^kept\ndisk\s*$/);
  });

  it('a drain leaves data whose task no other host may run', async () => {
    const placed = { replicas: 2, placement: { max_replicas_per_node: 1 } };
    await deploy('ring', {
      services: { db: { ...db, volumes: ['data:/data'], deploy: placed } },
      volumes: { data: null },
    });
    const before = await volumesOn(other);
    const drained = await bed.shoal(home, 'host', 'drain', `h${home}`, '--with-data');
    expect(drained).toMatchObject({
      code: 1,
      stderr: expect.stringMatching(/was not drained: .*max_replicas_per_node is 1/),
    });
    expect(await volumesOn(other)).toBe(before);
  });
});
