// The trial of backup settings and the mesh's repository, with real restic. Each test goes on where the last
// has ended.
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { BackupInfo } from '../../../protocol/base/contract/backups.ts';
import { type Bed, BUSYBOX_IMAGE, until } from '../../hosts/bed.ts';
import { tell } from '../../hosts/mesh.ts';
import { testedRestic } from '../../hosts/restic.ts';
import { must } from '../../hosts/run.ts';
import { cli } from '../../hosts/scenario.ts';
import { available } from '../../hosts/setup.ts';
import { dataOf, problemsAt } from './answers.ts';
import { meshWithWorker } from './worker-mesh.ts';

const WAIT_MS = 150_000;
const NEVER = '0 0 29 2 *';

describe.skipIf(!available().ok)('repositories', { timeout: 2 * WAIT_MS }, () => {
  let bed: Bed;
  const at = (name: string): string => join(bed.host(1).dir, name);
  const shoal = (...words: string[]) => tell(bed.host(1), ...words);
  const info = async (name: string) => (await dataOf<BackupInfo[]>(bed.host(1), 'backups', 'ls', name))[0]!;
  /** Runs restic as a user without shoal would, with the same file as the password. */
  const restic = async (name: string, ...args: string[]) =>
    JSON.parse(
      await must([
        testedRestic.path,
        '--no-cache',
        '--no-lock',
        '-r',
        at(name),
        '-p',
        at(`${name}.txt`),
        ...args,
      ]),
    );

  function deploy(stack: string, index: number, more: object = {}) {
    const db = {
      image: BUSYBOX_IMAGE,
      command: ['sh', '-c', 'date >/data/note; exec sleep 9999'],
      init: true,
      volumes: ['data:/data'],
      deploy: { placement: { constraints: [`node.hostname==${bed.host(index).name}`] } },
    };
    writeFileSync(at('stack.yaml'), JSON.stringify({ services: { db }, volumes: { data: {} }, ...more }));
    return cli(bed.host(1), 'deploy', '-f', at('stack.yaml'), stack);
  }

  beforeAll(async () => {
    bed = await meshWithWorker('repos');
    for (const name of ['own', 'whole']) {
      mkdirSync(at(name));
      // Windows PowerShell writes files like this.
      writeFileSync(at(`${name}.txt`), `\ufeffpässword of ${name}\r\n`, 'utf16le');
    }
  }, 2 * WAIT_MS);

  afterAll(() => bed?.down());

  it('are opened by a deploy and by `secret set`, which fail if they cannot write there', async () => {
    const backup = { to: at('own'), schedule: NEVER, password: 'pass' };
    const deployed = await deploy('edge', 2, {
      secrets: { pass: { file: at('own.txt') } },
      'x-shoal': { backup },
    });
    expect(deployed.code, deployed.err).toBe(0);
    expect(await restic('own', 'snapshots', '--json')).toEqual([]);
    expect(await shoal('status', '--json')).toContain('no-backup');
    const setTo = (file: string) => cli(bed.host(1), 'secret', 'set', 'edge_pass', at(file));
    expect(await setTo('whole.txt')).toMatchObject({
      code: 1,
      err: expect.stringContaining('wrong password'),
    });
    expect(await problemsAt(bed.host(1), 'backup-unusable')).toHaveLength(1);
    await must(['chattr', '+i', at('own/locks')]);
    const readOnly = await setTo('own.txt').finally(() => must(['chattr', '-i', at('own/locks')]));
    expect(readOnly).toMatchObject({ code: 1, err: expect.stringContaining('lock') });
  });

  it("hold the whole mesh, whose last snapshot deletes the stacks' old backups", async () => {
    const set = ['backups', 'set', at('whole'), '--password-file', at('whole.txt')];
    expect((await deploy('shop', 1)).code).toBe(0);
    await shoal(...set, '--schedule', NEVER, '--keep', '1');
    const made = await dataOf<BackupInfo[]>(bed.host(1), 'backups', 'run');
    expect(made.map(({ name }) => name)).toEqual(['@mesh', 'edge', 'shop']);
    expect(await shoal('status', '--json')).not.toMatch(/no-backup|backup-unusable/);
    const { mesh } = await restic('whole', 'dump', 'latest', '/backup/manifest.json');
    expect(mesh).toMatchObject({
      stacks: ['shop'],
      repositories: [{ name: 'edge' }],
      backup: { keys: null },
    });

    const tick = new Date(Date.now() + 25_000);
    await shoal(...set, '--schedule', `${tick.getUTCSeconds()} ${tick.getUTCMinutes() % 2}-59/2 * * * *`);
    await until('old backups are deleted', WAIT_MS, async () => (await info('@mesh')).last?.deleted?.length);
    const shop = await info('shop');
    expect([shop.count, (await info('@mesh')).last?.warning]).toEqual([1, null]);
    await shoal('backups', 'unset');
    const left: { tags: string[]; paths: string[] }[] = await restic(
      'whole',
      'snapshots',
      '--json',
      '--host=shop',
    );
    const ofImages = left.filter(({ tags }) => tags.includes('shared=stack'));
    expect(ofImages).toHaveLength(1);
    for (const { tags } of left.filter((one) => !ofImages.includes(one)))
      expect(tags).toContain(`run=${Date.parse(shop.last!.at)}`);
    expect(left.flatMap(({ paths }) => paths)).toEqual(
      expect.arrayContaining(['/volumes/shop_data', '/backup/manifest.json']),
    );
  });
});
