/** A dry run asks two real agents for the files and devices that a new service needs. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { endAll, type Host, on, twoHosts } from './hosts.ts';

let first: Host;

beforeAll(async () => {
  [first] = await twoHosts();
});
afterAll(endAll);

function dryRun(more: object) {
  const file = join(first.dir, 'shop.yml');
  writeFileSync(file, JSON.stringify({ services: { web: { image: 'x', command: ['true'], ...more } } }));
  return on(first, 'deploy', '--dry-run', '-f', file, 'shop');
}

it('promises no host for a file until it exists', async () => {
  const path = join(first.dir, 'needed');
  const needing = { devices: [path] };
  expect(await dryRun(needing)).toMatchObject({
    code: 1,
    out: expect.stringContaining(`no host has ${path}`),
  });
  writeFileSync(path, '');
  expect(await dryRun(needing)).toMatchObject({
    code: 0,
    out: expect.not.stringContaining('did not report'),
  });
});

it('promises no host for a runtime that none has', async () => {
  expect(await dryRun({ runtime: 'nowhere' })).toMatchObject({
    code: 1,
    out: expect.stringContaining('no host has the runtime nowhere'),
  });
});
