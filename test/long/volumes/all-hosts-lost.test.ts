// A shop loses all its hosts, and comes back on new ones with other names by the commands of the manual
// (rule D22).
import { cpSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFailed, onTestFinished } from 'vitest';
import type { StateRestoreItem } from '../../../protocol/base/contract/restore.ts';
import { REPO } from '../../hosts/agent.ts';
import { BUSYBOX_IMAGE, prepareImages, raiseBed } from '../../hosts/bed.ts';
import { running } from '../../hosts/containers.ts';
import { initMesh, tell } from '../../hosts/mesh.ts';
import { freeName } from '../../hosts/scenario.ts';
import { available } from '../../hosts/setup.ts';

/** Returns the commands of the first `sh` block under a heading of a guide. */
function commandsOf(guide: string, heading: string): string[] {
  const page = readFileSync(join(REPO, 'docs/guides', guide), 'utf8');
  const section = page.split(`## ${heading}\n`)[1]!;
  const block = /```sh\n(.*?)```/s.exec(section)![1]!;
  return block.match(/^[^#\n].*/gm) ?? [];
}

const saving = commandsOf('backups.md', 'Back up by hand');
const restoring = commandsOf('restore.md', 'Rebuild from manual backups');

/** The database notes each start on an empty volume. */
const DATABASE = ['sh', '-c', '[ -e /data/orders ] || echo empty >>/data/orders; exec sleep 1d'];
const IDLE = { command: ['sleep', '1d'], init: true };

/** It has the volumes of the manual's shop, a secret, a constraint and an image that is built. */
const PROJECT = {
  Dockerfile: `FROM ${BUSYBOX_IMAGE}\nCOPY page /page\n`,
  page: 'welcome',
  password: 'only for tests',
  'compose.yml': JSON.stringify({
    name: 'shop',
    services: {
      db: {
        image: BUSYBOX_IMAGE,
        command: DATABASE,
        init: true,
        volumes: ['db:/data'],
        secrets: ['password'],
        deploy: { placement: { constraints: ['node.labels.disk == ssd'] } },
      },
      cache: { ...IDLE, image: BUSYBOX_IMAGE, volumes: ['cache:/data'] },
      app: { ...IDLE, build: '.' },
    },
    volumes: { db: {}, cache: {} },
    secrets: { password: { file: './password' } },
  }),
};

it.skipIf(!available().ok)(
  'a shop comes back with its secret and its orders, and never starts empty',
  async () => {
    const bed = await raiseBed({ name: freeName('long-all-lost'), hosts: 3, agents: true });
    onTestFinished(() => bed.down());
    const transcript: string[] = [];
    onTestFailed(() => console.log(transcript.join('\n')));
    const folderOn = (index: number): string => join(bed.host(index).dir, 'shop');
    async function type(index: number, line: string) {
      const ran = await bed.exec(index, ['sh', '-c', line], { cwd: folderOn(index), timeoutMs: 300_000 });
      transcript.push(`$ ${line}\n${ran.stdout}${ran.stderr}`);
      return ran;
    }

    // The first host is the old mesh. The other two have never heard of it.
    const [old, fresh] = [bed.host(1), bed.host(2)];
    await Promise.all([prepareImages(bed), initMesh(old)]);
    await tell(old, 'host', 'label', 'h1', 'disk=ssd');
    mkdirSync(folderOn(1));
    for (const [name, text] of Object.entries(PROJECT)) writeFileSync(join(folderOn(1), name), text);
    expect((await type(1, 'shoal deploy')).code).toBe(0);
    await tell(old, 'exec', 'shop_db', 'sh', '-c', 'echo tea >/data/orders');
    for (const line of saving) expect((await type(1, line)).code).toBe(0);
    cpSync(folderOn(1), folderOn(2), { recursive: true });
    await bed.kill(1);

    const codes: number[] = [];
    for (const line of restoring) {
      const { code, stdout } = await type(2, line.replace('OLD=NEW', 'h1=h3'));
      codes.push(code);
      if (line.startsWith('shoal invite')) await tell(bed.host(3), 'join', stdout.trim());
      if (code !== 1) continue;
      const { stdout: json } = await type(2, 'shoal restore --json --host h1=h3 mesh.json');
      const items: StateRestoreItem[] = JSON.parse(json).data;
      const waiting = items.filter(({ type, waits }) => type === 'service' && waits !== null);
      expect(waiting.map(({ name }) => name).sort()).toEqual(['shop_app', 'shop_cache', 'shop_db']);
      expect(await running(bed, 'shop_db')).toEqual([]);
    }
    expect(codes).toEqual([0, 0, 1, 0, 0, 0, 0]);
    expect(await running(bed, 'shop_db')).toMatchObject([{ host: 3 }]);
    const read = (service: string, ...paths: string[]) => tell(fresh, 'exec', service, 'cat', ...paths);
    expect(await read('shop_db', '/data/orders', '/run/secrets/password')).toBe('tea\nonly for tests');
    expect(await read('shop_app', '/page')).toBe('welcome');
  },
);
