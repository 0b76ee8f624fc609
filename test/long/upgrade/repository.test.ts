// The restic repository that release 0.3.0 has written opens in a new mesh. Each test goes on where the last
// has ended.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { BackupInfo } from '../../../protocol/base/contract/backups.ts';
import { type Bed, ok, raiseBed } from '../../hosts/bed.ts';
import { tell } from '../../hosts/mesh.ts';
import { prepareResticImage } from '../../hosts/restic.ts';
import { available } from '../../hosts/setup.ts';
import { ARCHIVE, inTask, PASSWORD, REPOSITORY } from './repository.ts';

const LOOK = 'cd /data; cat note; stat -c "%u %g %a %h" note; readlink link';

// The image in the repository is for x64.
describe.skipIf(!available().ok || process.arch !== 'x64')('the restic repository of release 0.3.0', () => {
  let bed: Bed;
  const shoal = (...args: string[]): Promise<string> => tell(bed.host(1), ...args);

  beforeAll(async () => {
    bed = await raiseBed({ name: 'long-repository', hosts: 1, agents: true });
    await prepareResticImage(bed);
    ok(await bed.exec(1, ['mkdir', REPOSITORY]));
    ok(await bed.exec(1, ['tar', '-xzf', ARCHIVE, '-C', REPOSITORY]));
    await shoal('init', '--no-encrypt');
  });

  afterAll(() => bed?.down());

  it('brings a stack back with its volume, image, secret and config', async () => {
    const password = join(bed.host(1).dir, 'password');
    writeFileSync(password, PASSWORD);
    await shoal('restore', '--yes', '--from', REPOSITORY, '--password-file', password);
    expect(await shoal(...inTask(LOOK))).toBe('first\n70 71 640 2\nnote');
    expect(await shoal(...inTask('cat /motto /run/secrets/token /greeting'))).toBe(
      'from the image\na token\nhello',
    );
  });

  it('brings a volume back from its own backup, by the restored settings', async () => {
    await shoal('volume', 'restore', 'notes_data', '--at', 'latest', '--overwrite');
    expect(await shoal(...inTask(LOOK))).toBe('second\n70 71 640 2\nnote');
  });

  it('takes a new backup, and lists the stored one beside it', async () => {
    await shoal('backups', 'run', 'notes');
    const [info]: BackupInfo[] = JSON.parse(await shoal('backups', 'ls', 'notes', '--json')).data;
    expect(info?.backups.map(({ id }) => id === info.last?.id)).toEqual([true, false]);
  });
});
