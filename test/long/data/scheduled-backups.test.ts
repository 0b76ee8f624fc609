// Backups on a schedule with real restic, on an operator host and a worker. Each test goes on where the last
// has ended.
import { existsSync, mkdirSync, readFileSync, renameSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { BackupInfo } from '../../../protocol/base/contract/backups.ts';
import { type BackupServer, startS3, startSftp } from '../../hosts/backup-servers.ts';
import { type Bed, BUSYBOX_IMAGE, ok, until } from '../../hosts/bed.ts';
import { running } from '../../hosts/containers.ts';
import { tell } from '../../hosts/mesh.ts';
import { testedRestic } from '../../hosts/restic.ts';
import { must } from '../../hosts/run.ts';
import * as scene from '../../hosts/scenario.ts';
import { available } from '../../hosts/setup.ts';
import { eventsAt, failureOf, problemsAt } from './answers.ts';
import { meshWithWorker } from './worker-mesh.ts';

const PASSWORD = "it's a $ecret of the test";
const NEVER = '0 0 29 2 *';
const WAIT_MS = 150_000;

/** A schedule with one tick a minute, the next of them in five seconds. */
const soon = (): string => `${(new Date().getSeconds() + 5) % 60} * * * * *`;

describe.skipIf(!available().ok)('backups on a schedule', { timeout: 2 * WAIT_MS }, () => {
  let bed: Bed;
  let s3: BackupServer;
  let sftp: BackupServer;
  let folder: string;

  const cli = (...words: string[]) => scene.cli(bed.host(1), ...words);
  const info = async (name: string): Promise<BackupInfo> =>
    JSON.parse(await tell(bed.host(1), 'backups', 'ls', name, '--json')).data[0];
  /** Runs the restic of this machine on the files of a repository, as a user without shoal would. */
  const restic = (repository: string, ...args: string[]): Promise<string> =>
    must([testedRestic.path, '--no-cache', '--no-lock', '-r', repository, ...args], {
      env: { RESTIC_PASSWORD: PASSWORD },
    });
  const secrets = (keys = '-') => ({
    pass: { content: PASSWORD.replace('$', () => '$$') },
    keys: { content: keys },
  });

  /** A stack with a volume on each host. */
  function notes(backup: object, keys?: string, ...flags: string[]): Promise<string> {
    const on = (index: number) => ({
      image: BUSYBOX_IMAGE,
      command: ['sh', '-c', `echo ${index} >/data/note; exec sleep 9999`],
      init: true,
      volumes: [`v${index}:/data`],
      deploy: { placement: { constraints: [`node.hostname==${bed.host(index).name}`] } },
    });
    const file = {
      ...{ services: { a: on(1), b: on(2) }, volumes: { v1: {}, v2: {} }, secrets: secrets(keys) },
      'x-shoal': { backup: { to: folder, schedule: NEVER, password: 'pass', ...backup } },
    };
    return scene.deploy(bed, 1, 'notes', JSON.stringify(file), ...flags);
  }
  /** Lets the schedule make at least one backup, and then ends it. */
  async function byTheSchedule(backup: object): Promise<BackupInfo> {
    const before = (await info('notes')).last?.id;
    // Another `keep` may delete backups.
    await notes({ ...backup, schedule: soon() }, '-', '--yes');
    await until('a tick has its backup', WAIT_MS, async () => (await info('notes')).last?.id !== before);
    await notes(backup);
    await until('no backup runs', WAIT_MS, async () => (await info('notes')).state === 'ok');
    return info('notes');
  }
  /** `text`: a name of this test, or the words of restic. */
  const expectFailure = async (text: string): Promise<void> =>
    expect((await failureOf(bed.host(1), 'backups', 'run', 'notes')).message).toContain(text);

  beforeAll(async () => {
    bed = await meshWithWorker('backups');
    [s3, sftp] = await Promise.all([startS3(bed), startSftp(bed)]);
    // All hosts of a bed see this folder, like a share.
    folder = join(bed.host(1).dir, 'share');
  }, 2 * WAIT_MS);

  afterAll(async () => {
    await Promise.all([s3?.close(), sftp?.close()]);
    await bed?.down();
  });

  it('hold all volumes of a stack with what its commands wrote, and keep only whole backups', async () => {
    const first = notes({ keep: 1, before: { b: 'echo dumped >/data/dump' }, after: { b: 'rm /data/dump' } });
    await expect(first).rejects.toThrow('deploy ended with 1');
    await expectFailure(folder);
    mkdirSync(folder);
    for (const _ of [1, 2]) await tell(bed.host(1), 'backups', 'run', 'notes');
    expect(await info('notes')).toMatchObject({ count: 2, last: { deleted: [] } });
    await byTheSchedule({ keep: 1, before: { b: 'echo dumped >/data/dump' }, after: { b: 'rm /data/dump' } });
    expect(await eventsAt(bed.host(1), 'backup.deleted')).toContainEqual(
      expect.objectContaining({ detail: 'notes' }),
    );
    expect(await info('notes')).toMatchObject({
      state: 'ok',
      count: 1,
      volumes: ['notes_v1', 'notes_v2'],
      last: { warning: null },
    });
    const snapshots: { id: string; paths: string[] }[] = JSON.parse(
      await restic(folder, 'snapshots', '--json'),
    );
    const manifest = JSON.parse(
      await restic(folder, 'dump', (await info('notes')).last!.id, '/backup/manifest.json'),
    );
    expect(snapshots).toHaveLength(3 + manifest.images.length);
    const [path, target] = ['/volumes/notes_v2', join(bed.host(1).dir, 'restored')];
    await restic(folder, 'restore', `latest:${path}`, '--path', path, '--target', target);
    expect(readFileSync(join(target, 'dump'), 'utf8')).toBe('dumped\n');
    const [b] = await running(bed, 'notes_b');
    expect(ok(await bed.docker(2, 'exec', b!.id, 'ls', '/data'))).toBe('note');
  });

  it('spare the last 24 hours, and count none as deleted that the store has kept', async () => {
    const { backups } = await byTheSchedule({ keep: { daily: 1 } });
    const ids = backups.map(({ id }) => id);
    expect(ids.length).toBeGreaterThan(1);
    // Even root cannot delete such a file.
    const files = ids.map((id) => join(folder, 'snapshots', id));
    await must(['chattr', '+i', ...files]);
    const kept = await byTheSchedule({ keep: 1 }).finally(() => must(['chattr', '-i', ...files]));
    expect(kept.last?.warning).toEqual(expect.any(String));
    expect(kept.backups.map(({ id }) => id)).toEqual(expect.arrayContaining(ids));
    expect(kept.last?.deleted?.filter(({ id }) => ids.includes(id))).toEqual([]);
  });

  it('fail with one line, and create no repository in place of one that is gone', async () => {
    await notes({ before: { a: 'echo no dump; exit 3' } });
    await expectFailure('the before command exited with code 3: no dump');
    await expect(notes({ password: 'keys' })).rejects.toThrow('deploy ended with 1');
    await expectFailure('password');
    renameSync(folder, `${folder}.away`);
    mkdirSync(folder);
    await expect(notes({})).rejects.toThrow('deploy ended with 1');
    await expectFailure('--init');
    expect(existsSync(join(folder, 'config'))).toBe(false);
    await notes(
      { to: s3.to, credentials: 'keys' },
      s3.credentials.replace('only-for', 'wrong-for'),
      '--detach',
    );
    await expectFailure('signature');
    await s3.close();
    await notes({ to: s3.to, credentials: 'keys' }, s3.credentials, '--detach');
    await expectFailure('connection refused');
  });

  it('run `after` and begin again when the agent with the duty dies during `before`', async () => {
    const [b] = await running(bed, 'notes_b');
    const log = async () => (await bed.docker(2, 'exec', b!.id, 'cat', '/log')).stdout.trim().split('\n');
    const wait = 'echo before >>/log; until [ -e /go ]; do sleep 0.2; done';
    await notes({ before: { b: wait }, after: { b: 'echo after >>/log' } }, '-', '--detach');
    const asked = cli('backups', 'run', '--init', 'notes');
    await until('before runs', WAIT_MS, async () => (await log()).includes('before'));
    await bed.stopAgent(1, 'SIGKILL');
    expect((await asked).code).toBe(1);
    ok(await bed.docker(2, 'exec', b!.id, 'touch', '/go'));
    await until('after has run', WAIT_MS, async () => (await log()).includes('after'));
    await bed.startAgent(1);
    await until(
      'the backup succeeds',
      WAIT_MS,
      async () => (await info('notes').catch(() => null))?.state === 'ok',
    );
    expect(await log()).toEqual(['before', 'after', 'before', 'after']);
  });

  it('run by themselves to SFTP, outlive a killed agent, and are an alert while the server is down', async () => {
    const before = scene.idsOf(await running(bed, 'notes_b'));
    await notes({ to: sftp.to, credentials: 'keys', schedule: '*/5 * * * * *' }, sftp.credentials);
    const restics = async () => ok(await bed.docker(2, 'ps', '-q', '--filter', 'label=shoal.restic'));
    const id = await until('restic runs on the worker', WAIT_MS, restics);
    expect((await bed.docker(2, 'inspect', ...id.split('\n'))).stdout).not.toMatch(/ecret of|PRIVATE/);
    await bed.stopAgent(2, 'SIGKILL');
    await bed.startAgent(2);
    await scene.untilAllAlive(bed);
    await until('a backup succeeds', WAIT_MS, async () => (await cli('backups', 'run', 'notes')).code === 0);
    await sftp.close();
    const causes = async () => (await problemsAt(bed.host(1), 'backup-late')).map(({ cause }) => cause);
    await expect
      .poll(causes, { timeout: WAIT_MS, interval: 500 })
      .toContainEqual(expect.stringContaining('refused'));
    await restic(sftp.folder, 'check', '--read-data');
    expect(scene.idsOf(await running(bed, 'notes_b'))).toEqual(before);
  });
});
