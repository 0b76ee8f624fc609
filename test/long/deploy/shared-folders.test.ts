// nginx serves what a stand-in for certbot writes later, on two hosts that do not see the project's folder.
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { shoal } from '../../cli/run.ts';
import { type Bed, ok, until } from '../../hosts/bed.ts';
import { running } from '../../hosts/containers.ts';
import * as scene from '../../hosts/scenario.ts';
import { available } from '../../hosts/setup.ts';

const ready = available();

const SITE = { 'site.conf': 'server { listen 80; root /www; }' };
const NGINX = {
  image: 'nginx',
  pull_policy: 'never',
  volumes: ['./site.conf:/etc/nginx/conf.d/default.conf:ro', './www:/www:ro'],
};
const CERTBOT = {
  image: 'shoal/busybox:test',
  pull_policy: 'never',
  command: ['sleep', '1000'],
  stop_grace_period: '1s',
  volumes: ['./www:/www'],
  deploy: { placement: { constraints: ['node.hostname==h2'] } },
};

describe.skipIf(!ready.ok)('nginx and certbot with one folder', () => {
  let bed: Bed;
  let laptop: string;

  beforeAll(async () => {
    laptop = mkdtempSync(join(tmpdir(), 'shoal-laptop-'));
    bed = await scene.mesh('e2e-readers', 2, { apps: ['nginx'] });
  });

  afterAll(async () => {
    await bed?.down();
    rmSync(laptop, { recursive: true, force: true });
  });

  /** Writes a project that no host sees, and returns commands that run in its folder. */
  async function project(stack: string, files: Record<string, string>) {
    const cwd = join(laptop, stack);
    for (const [name, text] of Object.entries(files)) {
      mkdirSync(dirname(join(cwd, name)), { recursive: true });
      writeFileSync(join(cwd, name), text);
    }
    for (const index of [1, 2]) ok(await bed.exec(index, ['mount', '-t', 'tmpfs', 'tmpfs', cwd]));
    const run = (...args: string[]) => shoal(args, { socket: bed.host(1).shoalSocket, cwd });
    const deploy = (services: object) => {
      writeFileSync(join(cwd, 'compose.yaml'), JSON.stringify({ services }));
      return run('deploy', '--monitor', '0');
    };
    const inCertbot = async (script: string): Promise<string> => {
      const ran = await run('exec', `${stack}_certbot.1`, 'sh', '-c', script);
      expect(ran).toMatchObject({ code: 0 });
      return ran.out;
    };
    const served = (name: string) => inCertbot(`wget -qO- http://nginx/${name}`);
    const hostsOfNginx = async () => (await running(bed, `${stack}_nginx`)).map(({ host }) => host);
    return { cwd, deploy, inCertbot, served, hostsOfNginx };
  }

  it('serves a later file from a folder that was missing at the first deploy', async () => {
    const { cwd, deploy, inCertbot, served, hostsOfNginx } = await project('fresh', SITE);
    const services = { nginx: { ...NGINX, scale: 2 }, certbot: { ...CERTBOT, depends_on: ['nginx'] } };
    expect(await deploy(services)).toMatchObject({ code: 0 });
    expect(await hostsOfNginx()).toEqual([2, 2]);
    await inCertbot('echo first > /www/token');
    expect(await served('token')).toBe('first\n');

    const before = scene.idsOf(await running(bed, 'fresh_nginx'));
    mkdirSync(join(cwd, 'www'));
    expect(await deploy(services)).toMatchObject({ code: 0 });
    expect(scene.idsOf(await running(bed, 'fresh_nginx'))).toEqual(before);
    await inCertbot('echo second > /www/token');
    expect(await served('token')).toBe('second\n');
  });

  it("replaces a frozen copy once the writer's host has its files", async () => {
    const { cwd, deploy, inCertbot, served, hostsOfNginx } = await project('old', {
      ...SITE,
      'www/page': 'page',
    });
    // Deployed from separate files, nginx gets a copy of the folder that certbot writes.
    const onFirst = { placement: { constraints: ['node.hostname==h1'] } };
    expect(await deploy({ nginx: { ...NGINX, deploy: onFirst } })).toMatchObject({ code: 0 });
    ok(await bed.exec(2, ['sh', '-c', `mkdir ${cwd}/www && echo early > ${cwd}/www/token`]));
    expect(await deploy({ certbot: CERTBOT })).toMatchObject({ code: 0 });

    const services = { nginx: NGINX, certbot: CERTBOT };
    expect(await deploy(services)).toMatchObject({
      code: 1,
      err: expect.stringContaining('h2 lacks ./www/page'),
    });
    expect([await hostsOfNginx(), await served('page')]).toEqual([[1], 'page']);

    await inCertbot('echo -n page > /www/page');
    expect(await deploy(services)).toMatchObject({
      code: 0,
      err: expect.stringContaining('no longer get a copy'),
    });
    await until('nginx runs only on h2', scene.HEAL_MS, async () => (await hostsOfNginx()).join() === '2');
    await inCertbot('echo later > /www/token');
    expect([await served('page'), await served('token')]).toEqual(['page', 'later\n']);
  });
});
