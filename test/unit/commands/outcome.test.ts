/** How commands end after a bad release, and after its fix. */

import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, it } from 'vitest';
import { restoreFailure } from '../../../cli/base/words/end-words.ts';
import type { Problem } from '../../../protocol/base/contract/problems.ts';
import { shoal } from '../../cli/run.ts';
import { endMesh, startMesh, type VirtualHost } from './mesh.ts';

let host: VirtualHost;
beforeAll(async () => {
  host = await startMesh();
});
afterAll(endMesh);

const project = (name: string) => (line: string, services?: object) => {
  const cwd = join(host.dir, name);
  mkdirSync(cwd, { recursive: true });
  if (services) writeFileSync(join(cwd, 'compose.yaml'), JSON.stringify({ services }));
  return shoal(line.split(' '), { socket: host.socket, cwd });
};

it.concurrent('a program without `restart` has finished after exit code 0', async ({ expect }) => {
  const run = project('loop');
  const seed = { image: 'a:2', labels: { exit: '0' } };
  expect(await run('deploy', { seed })).toMatchObject({ code: 0 });
  expect(await run('compose up -d')).toMatchObject({ code: 0 });
  expect(await run('deploy', { seed: { ...seed, image: 'b:2', restart: 'always' } })).toMatchObject({
    code: 1,
  });
});

it.concurrent('the failure of a migration ends with the rollback of its stack', async ({ expect }) => {
  const run = project('shop');
  const shop = (code: number) => ({
    migrate: { image: 'migrate', labels: { exit: String(code) }, restart: 'no' },
    app: { image: `app:${code}`, depends_on: { migrate: { condition: 'service_completed_successfully' } } },
  });
  await run('deploy', shop(0));
  expect(await run('deploy', shop(3))).toMatchObject({ code: 1 });
  const { out } = await run('status shop');
  expect(out).toContain('fix:   shoal rollback shop\n');
  expect(out).not.toContain('shoal rollback shop_migrate');
  for (const line of ['rollback shop', 'status shop', 'compose stop', 'compose start', 'compose restart']) {
    const { code, err } = await run(line);
    expect(code, `${line}: ${err}`).toBe(0);
  }
  expect(await run('deploy')).toMatchObject({ code: 1 });
});

it.concurrent('a first deploy ends with its failed migration, and not by a stall', async ({ expect }) => {
  const run = project('first');
  const { code, err } = await run('deploy', {
    app: { image: 'app:1', depends_on: { migrate: { condition: 'service_completed_successfully' } } },
    front: { image: 'front:1', depends_on: ['app'] },
    migrate: { image: 'migrate', labels: { exit: '3' }, restart: 'no' },
  });
  expect([code, err]).toEqual([1, expect.stringMatching(/shoal: .*exited with code 3/)]);
  // After a stall, the cause would be that its task is still waiting.
  expect((await run('history first_app')).out).toContain('first_migrate has failed');
  expect((await run('history first')).out).toMatch(/cause: .*first_migrate(\.1: exited| has failed)/);
});

it.concurrent('the rollback of a stack ends the failure of a job that has changed alone', async ({
  expect,
}) => {
  const run = project('job');
  const file = (code: number) => ({
    migrate: { image: 'migrate', labels: { exit: String(code) }, restart: 'no' },
    app: { image: 'app:1', depends_on: { migrate: { condition: 'service_completed_successfully' } } },
  });
  await run('deploy', file(0));
  expect(await run('deploy', file(3))).toMatchObject({ code: 1 });
  for (const line of ['rollback job', 'status job']) expect(await run(line), line).toMatchObject({ code: 0 });
  expect(await run('deploy')).toMatchObject({ code: 1 });
});

it.concurrent('a bad worker ends with its reason, and names the app that keeps its release', async ({
  expect,
}) => {
  const run = project('two');
  await run('deploy', { web: { image: 'web:1' }, worker: { image: 'worker:1' } });
  const { code, err } = await run('deploy', {
    web: { image: 'web:2' },
    worker: { image: 'worker:2', labels: { exit: '1' } },
  });
  expect([code, err]).toEqual([
    1,
    expect.stringMatching(
      /shoal: .*1 of 1 running.*code 1.*\n.*of two_web stays\nfix: +correct the program.*\nor: +shoal rollback two\n/,
    ),
  ]);
  expect(err.match(/shoal rollback/g)).toHaveLength(1);
  const { troubles } = JSON.parse((await run('status two --wait --json')).out).data;
  expect(troubles).toMatchObject([
    { kind: 'rolled-back', fixes: [{ command: null }, { command: 'shoal rollback two' }] },
  ]);
  expect(err).toContain(troubles[0].text);
  const [alert] = JSON.parse((await run('alerts --json')).out).data.filter(
    ({ key }: Problem) => key === troubles[0].key,
  );
  for (const problem of [troubles[0], alert])
    expect(JSON.stringify(problem).match(/shoal rollback two/g)).toHaveLength(1);
  for (const line of ['status two', 'alerts'])
    expect((await run(line)).out.match(/shoal rollback two/g), line).toHaveLength(1);
});

it.concurrent('two failed services share one fix, which `--json` has too', async ({ expect }) => {
  const run = project('both');
  const deploy = { update_config: { failure_action: 'pause' } };
  const services = (one: object) => ({
    web: { image: 'web:1', deploy, ...one },
    worker: { image: 'worker:1', deploy, ...one },
  });
  await run('deploy', services({}));
  const { out } = await run('deploy --json', services({ labels: { exit: '1' } }));
  expect(JSON.parse(out).fixes[0].command).toBe('shoal rollback both');
  const status = async () => (await run('status both')).out;
  await expect
    .poll(status, { timeout: 60_000, interval: 500 })
    .toContain('fix:   the command above that undoes');
  expect((await status()).match(/shoal rollback/g)).toHaveLength(1);
});

it('a restore that has left something out has failed', ({ expect }) => {
  const volume = { type: 'volume', name: 'db', detail: 'no host has room' };
  expect(restoreFailure({ items: [{ ...volume, result: 'restored' }] })).toBeNull();
  expect(restoreFailure({ items: [{ ...volume, result: 'missing' }] })).toBe(
    'the volume db was not restored: no host has room',
  );
});

it.concurrent('an automatic rollback is a problem until the rest of its stack has followed', async ({
  expect,
}) => {
  const run = project('back');
  const deploy = { update_config: { failure_action: 'rollback' } };
  await run('deploy', { web: { image: 'web:1', deploy }, worker: { image: 'worker:1' } });
  const web = { image: 'web:2', deploy, labels: { exit: '1' } };
  expect(await run('deploy', { web, worker: { image: 'worker:2' } })).toMatchObject({ code: 1 });
  expect(await run('status back')).toMatchObject({
    code: 1,
    out: expect.stringContaining('or:    shoal rollback back\n'),
  });
  for (const line of ['rollback back', 'status back'])
    expect(await run(line), line).toMatchObject({ code: 0 });
  for (const line of ['deploy', 'status back']) expect(await run(line), line).toMatchObject({ code: 1 });
});

it.concurrent('a Redis that saves without a mount starts', async ({ expect }) => {
  const queue = { image: 'redis:8', command: 'redis-server --appendonly yes' };
  expect(await project('queue')('deploy --timeout 30s', { queue })).toMatchObject({ code: 0 });
});
