/** The screens of volumes, and of domains, secrets and configs. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, expect, it, onTestFinished } from 'vitest';
import type { VolumeInfo } from '../../../protocol/base/contract/api.ts';
import { volumeFolder } from '../../cli/hosts.ts';
import { startCloudflare, TOKENS } from '../../hosts/public/cloudflare.ts';
import { type Bed, seriousFindings } from '../harness.ts';

const PASSWORD = 'hush-hush';
const MARKUP = '<img src=x>';
const COMPOSE = `
services:
  db: { image: x, command: sleep 1000, volumes: ["rows:/data"] }
  site:
    image: x
    command: sleep 1000
    secrets: [password]
    deploy: { replicas: 0, labels: { shoal.host: "http://store.test:80" } }
volumes: { rows: {} }
secrets: { password: { file: password.txt } }
`;

export function cases(bed: () => Bed): void {
  beforeAll(async () => {
    writeFileSync(join(bed().hosts[0]!.dir, 'password.txt'), PASSWORD);
    await bed().deploy('store', COMPOSE, '--detach');
  });

  it('measures a volume, and moves it with its files after a confirmation', async () => {
    const page = await bed().open('#/volumes?name=store_rows');
    await page.getByRole('cell', { name: 'in use' }).waitFor();
    const { host }: VolumeInfo = JSON.parse(
      await bed().shoal('volume', 'inspect', 'store_rows', '--json'),
    ).data;
    const [from, to] = [
      bed().hosts.find(({ name }) => name === host)!,
      bed().hosts.findLast(({ name }) => name !== host)!,
    ];
    writeFileSync(join(volumeFolder(from, 'store_rows'), 'rows'), 'x'.repeat(50_000));
    await page.getByRole('button', { name: 'Measure sizes' }).click();
    // The process engine measures nothing.
    await page.getByRole('cell', { name: 'unknown' }).waitFor();
    await page.getByRole('button', { name: 'Move store_rows' }).click();
    const dialog = page.getByRole('dialog');
    await dialog.getByRole('combobox').first().selectOption(to.name);
    await dialog.getByLabel('Bandwidth limit').selectOption('10');
    await dialog.getByText(`shoal volume move store_rows --to ${to.name} --bwlimit 10M`).waitFor();
    expect(await dialog.textContent()).toContain('copied while the tasks of store_db run');
    await dialog.getByRole('button', { name: 'Move the volume' }).click();
    await dialog.waitFor({ state: 'detached' });
    await page.reload();
    await page.getByText(`Move store_rows to ${to.name}: done`).waitFor();
    await page.getByRole('row').filter({ hasText: from.name }).getByText('other copy').waitFor();
    expect(readFileSync(join(volumeFolder(to, 'store_rows'), 'rows'))).toHaveLength(50_000);
    expect(await seriousFindings(page)).toEqual([]);
  });

  it('shows the age of a standby copy', async () => {
    await bed().deploy('store', COMPOSE.replace('rows: {}', 'rows: { x-shoal: { copies: 1 } }'), '--detach');
    const page = await bed().open('#/volumes?name=store_rows');
    await page.getByRole('cell', { name: /^standby, \d+ s old$/ }).waitFor();
    expect(await seriousFindings(page)).toEqual([]);
  });

  it('shows where a name of a zone points, and why a host is left out', async () => {
    const cloudflare = await startCloudflare('store.test', [
      { name: 'store.test', type: 'A', content: '192.0.2.9' },
    ]);
    onTestFinished(cloudflare.close);
    const token = join(bed().hosts[0]!.dir, 'token.txt');
    writeFileSync(token, TOKENS.edit);
    const flags = ['--private', '--api-url', cloudflare.url, '--cloudflare', token];
    await bed().shoal('domains', 'zone', 'add', 'store.test', ...flags);
    const page = await bed().open('#/domains');
    await page.getByRole('row', { name: /store\.test.*192\.0\.2\.9/ }).waitFor();
    await page.getByText('shoal domain zone take store.test').waitFor();
    await bed().shoal('expose', '--detach', 'store_site', 'http://new.store.test');
    await page.getByText('the DNS records do not point to h2: it has no public address').waitFor();
    await bed().shoal('unexpose', 'new.store.test');
    await bed().shoal('domains', 'zone', 'rm', 'store.test');
  });

  it('lists a domain with its fault and a secret without its value, and keeps markup as text', async () => {
    const page = await bed().open('#/names');
    await page.getByRole('row', { name: /store\.test.*store_site.*no running task/ }).waitFor();
    await page.getByRole('row', { name: /store_password.*store_site/ }).waitFor();
    expect(await page.content()).not.toContain(PASSWORD);
    expect(await seriousFindings(page)).toEqual([]);
    // The process engine cannot run a proxy.
    await bed().open('#/');
    await page.getByText('the proxy of h2 has a problem').waitFor();
    await bed().open(`#/names?name=${encodeURIComponent(MARKUP)}`);
    await page.getByText(MARKUP).waitFor();
    await bed().shoal('rm', '--stack', 'store');
  });
}
