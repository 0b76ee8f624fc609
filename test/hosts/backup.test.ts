// A stack is backed up by restic to S3 and loses its only host. A new mesh gets all of it back from the
// repository (rule G8).
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { rclone, startS3 } from './backup-servers.ts';
import { BUSYBOX_IMAGE, type Host, prepareImages, raiseBed } from './bed.ts';
import { initMesh, tell } from './mesh.ts';
import { prepareResticImage, testedRestic } from './restic.ts';
import { deploy, freeName } from './scenario.ts';
import { available } from './setup.ts';

let ready = available();
for (const program of [testedRestic, rclone]) if (ready.ok) ready = await program.fetch();
if (!ready.ok) console.warn(`left out: the restore of a backup, because ${ready.why}`);

const FILL = `cd /data; mkdir deep; head -c 3000000 /dev/urandom >deep/big; echo first >note
  ln note twin; ln -s note link; chown 70:71 . note; chmod 750 .; chmod 600 note`;
const LOOK = `cd /data; find . | sort | xargs stat -c '%N %F %u %g %a'; stat -c '%h %Y' note; md5sum deep/big
  cat note /run/secrets/token /greeting`;

const inside = (host: Host, script: string) => tell(host, 'exec', 'blog_db', 'sh', '-ec', script);

it.skipIf(!ready.ok)('a stack that has lost its host comes back in a new mesh as it was', async () => {
  const bed = await raiseBed({ name: freeName('e2e-backup'), hosts: 2, agents: true });
  onTestFinished(() => bed.down());
  const [old, fresh] = [bed.host(1), bed.host(2)];
  const s3 = await startS3(bed);
  onTestFinished(() => s3.close());
  await Promise.all([prepareImages(bed), prepareResticImage(bed), initMesh(old), initMesh(fresh)]);

  const secrets = { key: 'only for tests', access: s3.credentials, token: 'a token\n' };
  const db = { image: BUSYBOX_IMAGE, volumes: ['data:/data'] };
  const file = {
    'x-shoal': { backup: { to: s3.to, schedule: '@yearly', password: 'key', credentials: 'access' } },
    services: { db: { ...db, secrets: ['token'], configs: ['greeting'] } },
    volumes: { data: {} },
    secrets: Object.fromEntries(Object.entries(secrets).map(([name, content]) => [name, { content }])),
    configs: { greeting: { content: 'hello' } },
  };
  await deploy(bed, 1, 'blog', JSON.stringify(file));
  await inside(old, FILL);
  const saved = await inside(old, LOOK);
  expect(saved).toMatch(/deep\/big\nfirst\na token\nhello$/);
  await tell(old, 'backups', 'run', 'blog');
  await bed.kill(1);

  const [password, access] = [join(fresh.dir, 'password'), join(fresh.dir, 'access')];
  writeFileSync(password, secrets.key);
  writeFileSync(access, secrets.access);
  const from = ['--from', s3.to, '--password-file', password, '--credentials-file', access];
  await tell(fresh, 'stack', 'restore', 'blog', ...from);
  expect(await inside(fresh, LOOK)).toBe(saved);
});
