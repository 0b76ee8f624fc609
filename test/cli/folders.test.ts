/**
 * A folder beside the compose file, on a real agent: created at its first use, listed by its path, and never
 * deleted.
 */
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { createHost, endAll, on, startAgent } from './hosts.ts';

afterAll(endAll);

it('a service writes to ./data', async () => {
  const host = await createHost('solo');
  await startAgent(host);
  expect(await on(host, 'init')).toMatchObject({ code: 0 });
  const [file, data] = [join(host.dir, 'shop.yml'), join(host.dir, 'shop data')];
  const service = { image: 'x', command: ['sleep', '1000'], volumes: ['./shop data:/data'] };
  writeFileSync(file, JSON.stringify({ services: { db: service } }));
  const deployed = await on(host, 'deploy', '-f', file, 'shop');
  expect(deployed).toMatchObject({ code: 0 });
  expect(deployed.err).toContain('Files in ./shop data must be on that host');
  expect(existsSync(data)).toBe(true);
  expect((await on(host, 'volume', 'ls')).out).toContain(`${data}  solo  shop_db`);
  expect(await on(host, 'volume', 'inspect', data)).toMatchObject({ code: 0 });
  expect(await on(host, 'volume', 'use', data, 'solo')).toMatchObject({ code: 0 });
  expect(await on(host, 'rm', 'shop_db')).toMatchObject({ code: 0 });
  expect(await on(host, 'volume', 'prune', '--yes')).toMatchObject({ out: 'nothing was deleted\n' });
  expect((await on(host, 'volume', 'rm', data)).out).toContain(
    `stopped tracking ${data} on solo: the files stay there`,
  );
  expect(existsSync(data)).toBe(true);
  expect((await on(host, 'volume', 'ls', '--json')).out).not.toContain(data);
});
