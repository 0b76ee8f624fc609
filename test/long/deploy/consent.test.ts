// A script needs --yes to hide a service's files, to end their standby, or to take the service down.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { shoal } from '../../cli/run.ts';
import { ok } from '../../hosts/bed.ts';
import { running } from '../../hosts/containers.ts';
import * as scene from '../../hosts/scenario.ts';
import { available } from '../../hosts/setup.ts';

const APP = { image: 'shoal/busybox:test', stop_grace_period: '1s', command: ['sleep', '1000'] };

it.skipIf(!available().ok)('a harmful change needs consent, from every client', async () => {
  const cwd = mkdtempSync(join(tmpdir(), 'shoal-consent-'));
  onTestFinished(() => rmSync(cwd, { recursive: true, force: true }));
  const bed = await scene.mesh('long-consent', 2);
  onTestFinished(() => bed.down());
  const run = (line: string, host = 1) => shoal(line.split(' '), { socket: bed.host(host).shoalSocket, cwd });
  function write(mount: string, data: object): void {
    const services = { db: { ...APP, volumes: [mount] } };
    writeFileSync(join(cwd, 'compose.yaml'), JSON.stringify({ version: '3.9', services, volumes: { data } }));
  }
  async function expectRefusal(line: string, kind: string, host = 1): Promise<void> {
    const { code, out } = await run(`${line} --json`, host);
    const findings = expect.arrayContaining([expect.objectContaining({ kind })]);
    expect([code, JSON.parse(out).error], line).toMatchObject([1, { kind: 'unconfirmed', findings }]);
    expect(await run('exec shop_db.1 ls /data')).toMatchObject({ code: 0, out: 'row\n' });
  }

  const STANDBY = { 'x-shoal': { copies: 1 } };
  write('data:/data', STANDBY);
  expect(await run('deploy shop')).toMatchObject({ code: 0 });
  expect(await run('exec shop_db.1 touch /data/row')).toMatchObject({ code: 0 });
  const home = (await running(bed, 'shop_db'))[0]!.host;
  await expectRefusal(`host drain h${home}`, 'outage');
  await expectRefusal('leave', 'outage', home);

  write('data:/data', {});
  await expectRefusal('deploy shop', 'ended-protection');
  expect(await run('deploy shop --yes')).toMatchObject({ code: 0 });

  write('data:/dta', {});
  await expectRefusal('deploy shop', 'lost-mount');
  const docker = (...args: string[]) =>
    bed.exec(1, ['docker', '-H', `unix://${bed.host(1).shoalSocket}`, ...args]);
  const refused = await docker(
    'stack',
    'deploy',
    '--resolve-image',
    'never',
    '-c',
    join(cwd, 'compose.yaml'),
    'shop',
  );
  expect(refused).toMatchObject({ code: 1, stderr: expect.stringContaining('--mount-rm') });

  expect(await run(`volume move shop_data --to h${3 - home}`)).toMatchObject({ code: 0 });
  await expectRefusal(`volume use shop_data h${home}`, 'older-data');
  ok(await docker('service', 'update', '--detach', '--no-resolve-image', '--mount-rm', '/data', 'shop_db'));
});
