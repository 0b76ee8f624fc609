/**
 * What the commands print about a stack and its scheduled jobs, on a real agent, also with the words that a
 * user of Docker would guess.
 */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { createHost, endAll, type Host, on, startAgent } from './hosts.ts';

let host: Host;

const shoal = (line: string) => on(host, ...line.replace('FILE', join(host.dir, 'shop.yml')).split(' '));

const running = (script: string, more: object = {}) => ({
  image: 'x',
  pull_policy: 'never',
  command: ['sh', '-c', script],
  stop_signal: 'SIGKILL',
  ...more,
});

function deploy(stack: string, compose: object, ...flags: string[]) {
  const file = join(host.dir, `${stack}.yml`);
  writeFileSync(file, JSON.stringify(compose));
  return on(host, 'deploy', '-f', file, ...flags, stack);
}

beforeAll(async () => {
  host = await createHost('h1');
  await startAgent(host);
  await shoal('init');
});
afterAll(endAll);

describe('a stack', () => {
  const shop = (V: string, migration = 'echo migrated') => ({
    services: {
      db: running('exec sleep 600', { volumes: ['data:/data'] }),
      migrate: running(migration, { restart: 'no' }),
      app: running('exec sleep 600', {
        environment: { V },
        depends_on: { migrate: { condition: 'service_completed_successfully' } },
      }),
      worker: running('echo release $$V; exec sleep 600', { environment: { V } }),
    },
    volumes: { data: {} },
  });

  it("has its migration's output in the deploy", async () => {
    const { code, err } = await deploy('shop', shop('1'));
    expect([code, err]).toEqual([0, expect.stringMatching(/^shop_migrate\.1 \| migrated$/m)]);
  });

  it('prints its file, which changes nothing from an empty folder', async () => {
    const { out, err } = await shoal('stack config shop');
    expect([out, err]).toEqual([expect.stringMatching(/^name: shop/), '']);
    const folder = join(host.dir, 'empty');
    mkdirSync(folder);
    writeFileSync(join(folder, 'compose.yaml'), out);
    const { data } = JSON.parse((await shoal(`deploy --json -d -f ${folder}/compose.yaml`)).out);
    expect(data).toMatchObject(Array(4).fill({ result: 'unchanged' }));
  });

  it.each([
    ['stack ls', /shop +4/],
    ['service ls', /shop_db +shop/],
    ['node ls', /h1 .*alive/],
    ['stack ps shop', /shop_app.1 +h1 +running/],
    ['service logs shop_worker', /release 1/],
    ['service scale shop_worker=2', /2 tasks are running/],
    ['stack deploy -c FILE shop', /replicas 2 -> 1/],
    ['stop shop', /all tasks have stopped/],
    ['start shop', /3 tasks are running/],
    ['inspect shop', /^type: stack/],
    ['logs shop --grep MIGRATED|migrated', /migrated/],
    ['domain ls', /domain/],
    ['stats shop', /shop_db.1 +h1/],
    ['service update --env-add A=1 shop_worker', /1 task is running/],
    ['node inspect h1', /name: h1/],
    ['volumes', /shop_data +h1/],
    ['network inspect shop_default', /shop_app/],
    ['history shop', /shop_worker/],
    ['events shop', /shop_db was stopped/],
    ['why shop', /shop_db.1 is running on h1, the only host that could take it/],
  ])('`shoal %s` works at the first guess', async (line, shown) => {
    const { code, out, err } = await shoal(line);
    expect([code, out], err).toEqual([0, expect.stringMatching(shown)]);
  });

  it('names the services that have changed since its file was deployed', async () => {
    expect((await shoal('stack config shop')).err).toContain('deployed: shop_worker');
  });

  it('names the cause of a failed deploy, and the way back', async () => {
    const { code, err } = await deploy('shop', shop('2', 'echo no table; exit 3'));
    expect([code, err]).toEqual([1, expect.stringMatching(/^shoal: .*exited with code 3: no table/m)]);
    expect(err).toContain('\nfix:   shoal rollback shop\n');
    expect(err).toMatch(/the deploy was undone.* for .*shop_app/);
  });
});

it('a config is printed by `config get`, and left out of the file of its stack', async () => {
  const idle = running('true', { scale: 0, configs: ['motd'] });
  await deploy('site', { services: { idle }, configs: { motd: { content: 'hello' } } });
  expect((await shoal('config get site_motd')).out).toBe('hello');
  expect((await shoal('stack config site')).out).not.toContain('hello');
});

it('a scheduled job shows its next run, and how its last one has ended', async () => {
  const own = { schedule: '30 2 29 2 *', timezone: 'Europe/Berlin' };
  const bad = running('echo no >&2; exit 7', { 'x-shoal': own });
  expect(await deploy('odd', { services: { bad } }, '--verbose')).toMatchObject({
    code: 0,
    out: expect.stringContaining('1 job has a schedule'),
    err: expect.stringMatching(/odd_bad: next run at \d+-02-29 02:30 Europe\/Berlin\n/),
  });
  expect(await deploy('odd', { services: { bad } })).toMatchObject({ code: 0, err: '' });
  expect((await shoal('services')).out).toMatch(/odd_bad +odd +scheduled-job +0\/0 .*next run in/);
  expect((await shoal('whatif --lose h1')).out).toContain('the scheduled job odd_bad could not run');
  expect(await shoal('job run odd_bad')).toMatchObject({
    code: 7,
    err: expect.stringMatching(/^(shoal: the run is waiting: .*\n)*no\n.*failed with code 7/),
  });
  expect((await shoal('services')).out).toContain('the last run failed with code 7');
  expect((await shoal('stacks')).out).toContain('1 scheduled, 1 failed');
  expect((await shoal('job ls')).out).toMatch(/odd_bad .*Europe\/Berlin +\d+-02-29 02:30 .* failed/);
});
