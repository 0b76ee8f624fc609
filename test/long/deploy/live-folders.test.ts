// nginx shows a maintenance page while a file exists in the project's folder, under the real Compose and then
// under shoal.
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
  deploy: { update_config: { monitor: '2s' } },
  ports: ['8088:80'],
  volumes: ['./conf:/etc/nginx/conf.d:ro', './public:/public:ro', './users:/users:ro', 'cache:/cache'],
};

it.skipIf(!ready.ok)('`touch public/maintenance` works as it did with Compose', async () => {
  let cwd = mkdtempSync(join(tmpdir(), 'shoal-live-'));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  const bed = await mesh('e2e-live', 1, { apps: ['nginx'] });
  onTestFinished(() => bed.down());
  mkdirSync(join(cwd, 'public'));
  writeFileSync(join(cwd, 'public/index.html'), 'one');
  writeFileSync(join(cwd, 'users'), 'one');
  mkdirSync(join(cwd, 'conf'));
  writeFileSync(join(cwd, 'conf/site.conf'), SITE);
  writeFileSync(
    join(cwd, 'compose.yaml'),
    JSON.stringify({ name: 'site', services: { nginx }, volumes: { cache: {} } }),
  );

  async function run(line: string, code = 0): Promise<string> {
    const ran = await shoal(line.split(' '), {
      socket: bed.host(1).shoalSocket,
      cwd,
    });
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
  expect(await run('deploy --replace-compose')).not.toContain('copied with');
  await maintain('compose exec -T nginx ls /public/maintenance', 'compose restart', 'compose up -d');
  await compose(bed, 1, cwd, 'down');
  await maintain('compose down', 'compose up -d');

  const users = () => run('exec site_nginx cat /users');
  const report = async () => (await shoal(['status', '--json'], { socket: bed.host(1).shoalSocket })).out;
  writeFileSync(join(cwd, 'users'), 'two');
  expect(await users()).toBe('two');
  // Docker keeps the old file mounted when an editor replaces it.
  writeFileSync(join(cwd, 'users.new'), 'three');
  renameSync(join(cwd, 'users.new'), join(cwd, 'users'));
  await expect.poll(report).toContain('outdated-files');
  await run('compose restart');
  expect(await users()).toBe('three');
  await expect.poll(report).not.toContain('outdated-files');
  await run('compose up -d');

  // The former version gets its own copy, so a bad edit is undone.
  writeFileSync(join(cwd, 'conf/site.conf'), 'broken');
  await run('compose up -d', 1);
  await maintain();
  writeFileSync(join(cwd, 'conf/site.conf'), SITE);

  renameSync(cwd, `${cwd}-moved`);
  cwd = `${cwd}-moved`;
  await run('compose up -d');
  await maintain();

  rmSync(join(cwd, 'public'), { recursive: true });
  await expect.poll(async () => (await visit()).text()).toBe('one');

  mkdirSync(join(cwd, 'public'));
  expect(await run('deploy')).toContain('./conf, ./public, ./users');
  writeFileSync(join(cwd, 'users'), 'four');
  await expect.poll(report).toContain('outdated-copy');
  expect(await users()).toBe('three');
});
