/** In a project's folder, `shoal restart` says that it does not send an edited file. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { shoal } from '../../cli/run.ts';
import { endMesh, startMesh } from './mesh.ts';

afterAll(endMesh);

it('names the edited files of the restarted services, and still restarts them', async () => {
  const { dir, socket } = await startMesh(2);
  const cwd = join(dir, 'shop');
  mkdirSync(cwd);
  const run = (...args: string[]) => shoal(args, { socket, cwd });
  const idle = { image: 'x', command: ['sleep', '1000'] };
  const write = (more: object): void => {
    const web = { ...idle, volumes: ['./web.conf:/web.conf:ro'], configs: ['motd'], ...more };
    const services = { web, db: { ...idle, volumes: ['./db.conf:/db.conf:ro'] } };
    writeFileSync(
      join(cwd, 'compose.yaml'),
      JSON.stringify({ services, configs: { motd: { file: 'motd' } } }),
    );
  };
  write({});
  for (const name of ['web.conf', 'db.conf', 'motd']) writeFileSync(join(cwd, name), 'old');
  for (const stack of ['shop', 'preview'])
    expect(await run('deploy', '--monitor', '0', stack)).toMatchObject({ code: 0 });

  write({ environment: ['EDITED=1'] });
  expect(await run('restart', 'shop_web')).toMatchObject({ code: 0, err: '' });

  for (const name of ['web.conf', 'motd']) writeFileSync(join(cwd, name), 'new');
  expect(await run('restart', 'shop_db')).toMatchObject({ code: 0, err: '' });
  for (const service of ['shop_web', 'preview_web']) {
    const { code, out, err } = await run('restart', service);
    expect([code, out]).toEqual([0, expect.stringContaining(`restarted ${service}.1`)]);
    expect(err).toContain(`note: ./web.conf differs from the copy that ${service} has`);
    expect(err).toContain(`note: motd differs from the copy that ${service} has`);
    expect(err).toContain(`compose -p ${service.replace('_', ' up -d --no-deps --pull missing ')}`);
  }
  expect(await shoal(['restart', 'shop_web'], { socket, cwd: dir })).toMatchObject({ code: 0, err: '' });
});
