/**
 * Makes the stored restic repository again, with release 0.3.0 on a test host:
 * `node test/long/upgrade/make-repository.ts`. It has a backup of a stack, and a later one of its volume.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { ok, raiseBed } from '../../hosts/bed.ts';
import { prepareRelease, prepareResticImages, shoalOf, treeOf } from './released.ts';
import { ARCHIVE, inTask, PASSWORD, REPOSITORY } from './repository.ts';

const BACKUP = `{ to: ${REPOSITORY}, schedule: "@yearly", password: key }`;
const STACK = `
services:
  db:
    image: shoal/notes:test
    pull_policy: never
    command: [/bin/busybox, sleep, "2147483647"]
    stop_grace_period: 1s
    volumes: ["data:/data", "/bin/busybox:/bin/busybox:ro"]
    secrets: [token]
    configs: [greeting]
volumes:
  data: { x-shoal: { backup: ${BACKUP} } }
secrets: { key: { file: ./key }, token: { file: ./token } }
configs: { greeting: { content: "hello\\n" } }
x-shoal: { backup: ${BACKUP} }
`;
const FILL = 'cd /data; echo first > note; ln note twin; ln -s note link; chown 70:71 note; chmod 640 note';

const ready = await prepareRelease('0.3.0');
if (!ready.ok) throw new Error(ready.why);
const bed = await raiseBed({ name: 'make-repository', hosts: 1 });
try {
  const { dir } = bed.host(1);
  const inHost = async (...argv: string[]): Promise<string> => ok(await bed.exec(1, argv, { cwd: dir }));
  const shoal = (...args: string[]): Promise<string> => inHost(shoalOf('0.3.0'), ...args);
  await Promise.all([prepareResticImages(bed), bed.startAgent(1, { tree: treeOf('0.3.0') })]);
  const files = { 'compose.yml': STACK, key: PASSWORD, token: 'a token\n', motto: 'from the image\n' };
  for (const [name, text] of Object.entries(files)) writeFileSync(join(dir, name), text);
  await inHost('sh', '-c', `mkdir ${REPOSITORY}; tar -c motto | docker import - shoal/notes:test`);
  await shoal('init');
  await shoal('deploy', 'notes');
  await shoal(...inTask(FILL));
  await shoal('backups', 'run', 'notes');
  await shoal(...inTask('echo second > /data/note'));
  await shoal('backups', 'run', 'notes_data');
  await inHost('tar', '-czf', ARCHIVE, '-C', REPOSITORY, '.');
} finally {
  await bed.down();
}
