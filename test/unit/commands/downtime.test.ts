/** Commands that wait for the disruption budget, and `--allow-downtime`. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import type { ServiceInfo, TaskInfo } from '../../../protocol/base/contract/services.ts';
import { shoal } from '../../cli/run.ts';
import { endMesh, failHealthCheck, startMesh, type VirtualHost } from './mesh.ts';

let host: VirtualHost;
beforeAll(async () => {
  host = await startMesh();
});
afterAll(endMesh);

const CRASHES = { labels: { exit: '1' } };
const CHANGED = { environment: ['A=1'] };
const DONE = { code: 0 };
const HELD_BACK = {
  code: 1,
  err: expect.stringMatching(
    /waiting for \w+_c\.1, which is down.*\nor: +shoal update --allow-downtime \w+/s,
  ),
};

/** Deploys the members `a`, `b` and `c`. */
async function cluster(stack: string, ofC: object) {
  const cwd = join(host.dir, stack);
  const run = (line: string) => shoal(line.split(' '), { socket: host.socket, cwd });
  const member = (name: string) => ({ image: 'db:1', restart: 'always', volumes: [`${name}:/data`] });
  function write(ofA: object = {}, ofB: object = {}): void {
    const services = {
      a: { ...member('a'), secrets: [stack], ...ofA },
      b: { ...member('b'), ...ofB },
      c: { ...member('c'), ...ofC },
    };
    const file = { services, volumes: { a: {}, b: {}, c: {} }, secrets: { [stack]: { external: true } } };
    writeFileSync(join(cwd, 'compose.yaml'), JSON.stringify(file));
  }
  const dataOf = async (line: string) => JSON.parse((await run(`${line} --json`)).out).data;
  const task = async (): Promise<TaskInfo> => (await dataOf(`ps ${stack}_a`))[0];
  const service = async (): Promise<ServiceInfo> =>
    (await dataOf('service ls')).find(({ name }: ServiceInfo) => name === `${stack}_a`);
  mkdirSync(cwd, { recursive: true });
  for (const name of ['old', 'new']) writeFileSync(join(cwd, name), name);
  await run(`secret set ${stack} old`);
  write();
  await run('deploy');
  return { run, write, task, service };
}

it('a blocked update is undone unless the flag releases it, and that releases only this one', async () => {
  const { run, write, task, service } = await cluster('one', CRASHES);
  const { containerId } = await task();
  write(CHANGED);
  expect(await run('deploy --only a')).toMatchObject({
    code: 1,
    err: expect.stringMatching(/one_c\.1, which is down.*with --allow-downtime.*undone as a whole/s),
  });
  expect(await run('deploy --only a --timeout 5s')).toMatchObject(HELD_BACK);
  expect(await task()).toMatchObject({ containerId, state: 'running' });
  for (const line of ['status one', 'ps one_a', 'why one_a', 'service ls'])
    expect((await run(line)).out, line).toContain('waiting for one_c.1, which is down');

  const { version, release } = await service();
  const repeated = await run('deploy --only a --allow-downtime');
  expect(repeated).toMatchObject({ code: 0, out: expect.stringMatching(/one_a +unchanged/) });
  expect(await service()).toMatchObject({ version, release, update: null });
  expect((await task()).containerId).not.toBe(containerId);

  expect(await run('update one_a --env A=2 --timeout 5s')).toMatchObject(HELD_BACK);
  expect(await run('update --allow-downtime one_a one_b')).toMatchObject(DONE);
});

it.concurrent.for([
  ['env', 'update env_a --env A=2', 3],
  ['key', 'secret set key new', 3],
  ['back', 'rollback back_a', 3],
  ['whole', 'rollback whole', 3],
  ['again', 'restart again_a', 2],
] as const)(
  '%s: `%s` goes ahead when it is repeated with the flag',
  async ([stack, line, version], { expect }) => {
    const { run, write, task } = await cluster(stack, CRASHES);
    write(CHANGED);
    expect(await run('compose up -d --allow-downtime a')).toMatchObject(DONE);
    const { containerId } = await task();
    // A restart is no update, so only repeating it helps.
    const refusal = { code: 1, err: expect.stringMatching(/which is down.*--allow-downtime restarts it/) };
    expect(await run(`${line} --timeout 5s`)).toMatchObject(stack === 'again' ? refusal : HELD_BACK);
    expect(await task()).toMatchObject({ containerId });
    expect(await run(`${line} --allow-downtime`)).toMatchObject(DONE);
    expect(await task()).toMatchObject({ version, state: 'running' });
    expect((await task()).containerId).not.toBe(containerId);
  },
);

it('names the flag if the first member fails alone', async () => {
  const { run, write } = await cluster('alone', {});
  write(CRASHES, CRASHES);
  const { code, err } = await run('deploy');
  expect([code, err]).toEqual([1, expect.stringMatching(/must change together.*--allow-downtime/)]);
});

it('a restart takes the unhealthy member first', async () => {
  const { run } = await cluster('sick', {});
  const last = async (): Promise<TaskInfo> => JSON.parse((await run('ps sick_c --json')).out).data[0];
  failHealthCheck((await last()).containerId!);
  await expect.poll(last, { timeout: 30_000, interval: 500 }).toMatchObject({ state: 'unhealthy' });
  const { code, out } = await run('restart sick');
  expect([code, out]).toEqual([0, expect.stringMatching(/sick_c\.1.*sick_a\.1.*sick_b\.1/s)]);
});

it('scaling down keeps the working replica until it is repeated with the flag', async () => {
  const run = (line: string) => shoal(line.split(' '), { socket: host.socket, cwd: host.dir });
  const web = { image: 'web:1', labels: { exit: '1', 'exit-replica': '1' }, deploy: { replicas: 2 } };
  writeFileSync(join(host.dir, 'less.yaml'), JSON.stringify({ services: { web } }));
  await run('deploy -f less.yaml less --timeout 5s');
  const { code, err } = await run('scale less_web=1');
  expect([code, err]).toEqual([1, expect.stringMatching(/less_web\.2 keeps serving.*--allow-downtime/s)]);
  await run('scale -d less_web=1 --allow-downtime');
  await expect
    .poll(async () => (await run('ps less_web')).out, { timeout: 30_000 })
    .not.toContain('less_web.2');
});
