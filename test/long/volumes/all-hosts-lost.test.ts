// The shop loses all its hosts, and comes back on new ones with other names by the commands of the manual (rule D22).
import { cpSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, describe, expect, it, onTestFailed } from 'vitest';
import { REPO } from '../../hosts/agent.ts';
import { SHOP_URL } from '../../hosts/apps/customers.ts';
import { copyExample } from '../../hosts/apps/examples.ts';
import { SHOP_APPS } from '../../hosts/apps/shop.ts';
import { type Bed, raiseBed } from '../../hosts/bed.ts';
import { running } from '../../hosts/containers.ts';
import { formMesh } from '../../hosts/mesh.ts';
import { visit } from '../../hosts/public/visitor.ts';
import { HEAL_MS } from '../../hosts/run.ts';
import { available } from '../../hosts/setup.ts';

const manual = readFileSync(join(REPO, 'docs/operate/backup-and-restore.md'), 'utf8');
const [saving = [], restoring = []] = [
  ...manual.split('## All hosts are lost')[1]!.matchAll(/```sh\n(.*?)```/gs),
].map(([, block = '']) => block.trim().split('\n'));

describe.skipIf(!available().ok)('the shop, after all hosts are lost', () => {
  let bed: Bed;
  const transcript: string[] = [];
  afterAll(() => bed?.down());

  const type = async (index: number, line: string, cwd?: string) => {
    const ran = await bed.exec(index, ['sh', '-c', line], { ...(cwd && { cwd }), timeoutMs: 300_000 });
    transcript.push(`$ ${line}\n${ran.stdout}${ran.stderr}`);
    return ran;
  };
  const orders = async (): Promise<unknown> => JSON.parse((await visit(bed.host(1).address, SHOP_URL)).text);

  it('comes back with its secret and its orders, and PostgreSQL never starts empty', {
    timeout: 900_000,
  }, async () => {
    onTestFailed(() => console.log(transcript.join('\n')));
    bed = await raiseBed({ name: 'long-all-lost', hosts: 3, agents: true, apps: SHOP_APPS });
    // The first host is the old mesh. The other two have never heard of it.
    await formMesh({ ...bed, hosts: () => [bed.host(1)] });
    await type(1, 'shoal host label h1 disk=ssd');
    const shop = copyExample(bed, 'shop');
    shop.edit(
      'compose.yml',
      'image: postgres:15',
      '$&\n    deploy: {placement: {constraints: [node.labels.disk == ssd]}}',
    );
    shop.edit('compose.yml', 'replicas: 3', 'replicas: 1');
    await shop.deploy();
    const order = (host: number, item: string) =>
      visit(bed.host(host).address, SHOP_URL, {
        headers: { 'content-type': 'application/x-www-form-urlencoded' },
        body: `item=${item}`,
      });
    for (const item of ['tea', 'rice', 'salt']) await order(1, item);
    const before = await orders();
    expect(JSON.stringify(before)).toMatch(/tea.*rice.*salt/);
    for (const line of saving) expect((await type(1, line, shop.folder)).code).toBe(0);
    const folder = join(bed.host(2).dir, 'shop');
    cpSync(shop.folder, folder, { recursive: true });
    await bed.kill(1);

    const codes: number[] = [];
    for (const line of restoring) {
      const { code, stdout } = await type(2, line.replace('OLD=NEW', 'h1=h3'), folder);
      codes.push(code);
      if (line.startsWith('shoal invite'))
        expect((await type(3, `shoal join ${stdout.trim()}`)).code).toBe(0);
      if (!line.startsWith('shoal restore')) continue;
      // The new build has changed two services.
      if (code === 0)
        expect(stdout.replace(/^service +shop_(app|migrate) .*/gm, '')).not.toMatch(
          /kept|left out|cannot start|created|restored/,
        );
      else {
        expect(stdout).toMatch(/shop_db +created, cannot start +waits for its data/);
        expect(stdout).toMatch(/shop_app +created, cannot start +no backup has its built image/);
        expect(await running(bed, 'shop_db')).toEqual([]);
      }
    }
    expect(codes).toEqual([0, 0, 1, 0, 0, 0, 0]);
    await expect
      .poll(async () => JSON.parse((await visit(bed.host(2).address, SHOP_URL)).text).orders, {
        timeout: HEAL_MS,
      })
      .toEqual(Object(before).orders);
    expect((await order(3, 'milk')).text).toMatch(/"order": ?\d+/);
    expect(await running(bed, 'shop_db')).toMatchObject([{ host: 3 }]);
    const log = await type(2, 'shoal logs shop_db');
    expect(log.stdout + log.stderr).toContain('ready to accept connections');
    expect(log.stdout + log.stderr).not.toMatch(/initdb|Success\. You can now start/);
  });
});
