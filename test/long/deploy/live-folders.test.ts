// nginx shows a maintenance page while a file exists in the project's folder, under the real Compose and then under shoal.
import { mkdirSync, mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { shoal } from '../../cli/run.ts';
import { compose, composeAvailable } from '../../hosts/compose.ts';
import { mesh } from '../../hosts/scenario.ts';

const ready = await composeAvailable();

const SITE = 'server { listen 80; root /public; if (-f /public/maintenance) { return 503; } }';
const nginx = {
  image: 'nginx',
  pull_policy: 'never',
  ports: ['8088:80'],
  volumes: ['./conf:/etc/nginx/conf.d:ro', './public:/public:ro', 'cache:/cache'],
};

it.skipIf(!ready.ok)('`touch public/maintenance` works as it did with Compose', async () => {
  let cwd = mkdtempSync(join(tmpdir(), 'shoal-live-'));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  const bed = await mesh('e2e-live', 1, { apps: ['nginx'] });
  onTestFinished(() => bed.down());
  mkdirSync(join(cwd, 'public'));
  writeFileSync(join(cwd, 'public/index.html'), 'one');
  mkdirSync(join(cwd, 'conf'));
  writeFileSync(join(cwd, 'conf/site.conf'), SITE);
  writeFileSync(
    join(cwd, 'compose.yaml'),
    JSON.stringify({ name: 'site', services: { nginx }, volumes: { cache: {} } }),
  );

  async function run(line: string, code = 0): Promise<string> {
    const ran = await shoal(line.split(' '), { socket: bed.host(1).shoalSocket, cwd });
    expect(ran).toMatchObject({ code });
    return ran.out + ran.err;
  }
  const visit = () => fetch(`http://${bed.host(1).address}:8088/`, { headers: { connection: 'close' } });
  const status = async () => (await visit()).status;
  async function maintain(...lines: string[]): Promise<void> {
    const flag = join(cwd, 'public/maintenance');
    await expect.poll(status).toBe(200);
    writeFileSync(flag, '');
    expect(await status()).toBe(503);
    for (const line of lines) await run(line);
    await expect.poll(status).toBe(503);
    rmSync(flag);
    await expect.poll(status).toBe(200);
  }

  await compose(bed, 1, cwd, 'up', '--detach');
  await maintain();
  expect(await run('deploy --replace-compose')).not.toContain('a copy of');
  await maintain('compose exec -T nginx ls /public/maintenance', 'compose restart', 'deploy');
  await compose(bed, 1, cwd, 'down');
  await maintain('compose down', 'compose up -d');

  // The stored copy has the maintenance flag, so it must not stand in after a failed update, or for a missing folder.
  writeFileSync(join(cwd, 'conf/site.conf'), 'broken');
  expect(await run('compose up -d', 1)).toContain('a rollback does not help');
  writeFileSync(join(cwd, 'conf/site.conf'), SITE);
  await maintain('compose up -d');

  renameSync(join(cwd, 'public'), join(cwd, 'aside'));
  await run('restart site_nginx --timeout 5s', 1);
  await expect.poll(() => run('why site_nginx.1')).toContain('`shoal compose -p site up -d`');
  renameSync(join(cwd, 'aside'), join(cwd, 'public'));
  await maintain();

  writeFileSync(join(cwd, 'public/index.html'), 'two');
  await run('compose up -d');
  expect(await run('rollback site --yes')).toContain('does not restore its files');
  await maintain();

  // The advice for a missing folder also works after the project has moved.
  renameSync(cwd, `${cwd}-moved`);
  cwd = `${cwd}-moved`;
  await run('restart site_nginx --timeout 5s', 1);
  await run('compose -p site up -d');
  await maintain();
});
