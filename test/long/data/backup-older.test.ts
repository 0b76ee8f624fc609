// A backup of a volume that lies on a host of release 0.2.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { BUSYBOX_IMAGE, prepareImages, raiseBed } from '../../hosts/bed.ts';
import { tell } from '../../hosts/mesh.ts';
import { deploy, untilAllAlive } from '../../hosts/scenario.ts';
import { prepareRelease, startReleasedAgent } from '../upgrade/released.ts';

const ready = await prepareRelease();

it.skipIf(!ready.ok)('a backup fails, and names the host whose agent is too old', async () => {
  const bed = await raiseBed({ name: 'backup-older', hosts: 2 });
  onTestFinished(() => bed.down());
  await Promise.all([bed.startAgent(1), startReleasedAgent(bed, 2), prepareImages(bed)]);
  const today = bed.host(1);
  await tell(today, 'init');
  await tell(bed.host(2), 'join', await tell(today, 'invite'));
  await untilAllAlive(bed);
  writeFileSync(join(today.dir, 'pass'), 'only for tests');
  await tell(today, 'secret', 'set', '--standalone', 'pass', join(today.dir, 'pass'));
  const db = {
    ...{ image: BUSYBOX_IMAGE, command: 'sleep 9999', volumes: ['data:/data'] },
    deploy: { placement: { constraints: ['node.hostname==h2'] } },
  };
  const file = {
    ...{ services: { db }, volumes: { data: {} }, secrets: { pass: { external: true } } },
    'x-shoal': { backup: { to: join(today.dir, 'backups'), schedule: '@yearly', password: 'pass' } },
  };
  await deploy(bed, 1, 'shop', JSON.stringify(file), '--monitor', '1s');
  await expect(tell(today, 'backups', 'run', 'shop')).rejects.toThrow(
    'shop_data is on h2, whose agent is too old',
  );
});
