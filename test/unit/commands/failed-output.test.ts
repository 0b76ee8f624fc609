/** A failed wait prints the last lines of the container that has failed (rule C95). */
import { writeFileSync } from 'node:fs';
import { get } from 'node:http';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { HOST_CALLS } from '../../../agent/serve/api/calls.ts';
import { API_PREFIX } from '../../../protocol/base/contract/api.ts';
import { shoal } from '../../cli/run.ts';
import { socketOfKey } from '../../cli/user-socket.ts';
import { madeUpKey } from '../made-up-key.ts';
import { endMesh, startMesh, type VirtualHost } from './mesh.ts';

let host: VirtualHost;
beforeAll(async () => {
  host = await startMesh(2);
});
afterAll(endMesh);

const run = (line: string, socket = host.socket) => shoal(line.split(' '), { socket });
const on = (name: string) => ({ placement: { constraints: [`node.hostname==${name}`] } });
const crashing = (...lines: string[]) => ({ exit: '1', output: lines.join('\n') });
const printed = (err: string) => err.split('\n').flatMap((line) => /^\S+ \| ?(.*)/.exec(line)?.[1] ?? []);

function deploy(stack: string, services: object, flags = '') {
  const file = join(host.dir, `${stack}.yml`);
  writeFileSync(file, JSON.stringify({ services, secrets: { key: { external: true } } }));
  return run(`deploy ${flags}-f ${file} ${stack}`);
}

async function setKey(value: string) {
  writeFileSync(join(host.dir, 'key'), value);
  const answer = await run(`secret set key ${join(host.dir, 'key')}`);
  return answer;
}

it.each(['pause', 'rollback'])('prints twenty lines once, from another host, with %s', async (action) => {
  const web = (image: string, labels: object) => ({
    image,
    labels,
    deploy: { replicas: 2, ...on('h2'), update_config: { failure_action: action, parallelism: 2 } },
  });
  const good = await deploy(action, { web: web('good', { output: 'all is well' }) });
  expect([good.code, printed(good.err)]).toEqual([0, []]);
  const lines = Array.from({ length: 30 }, (_, at) => `    at step ${at}`);
  const { code, err } = await deploy(action, { web: web('bad', crashing(...lines)) });
  expect([code, printed(err)], err).toEqual([1, lines.slice(10)]);
  expect(err).toMatch(new RegExp(`last lines of ${action}_web\\.\\d on h2`));
});

it('shows names in place of the values of the failed release, and no escapes', async () => {
  expect((await setKey('first line of key\nsecond line of key\n')).code).toBe(0);
  const web = (token: string, labels = {}) => ({
    image: 'app',
    labels,
    secrets: ['key'],
    environment: { HOOK: token, PORT: '80', DB: 'postgres://app:s3/cret@db/app' },
    deploy: { ...on('h1'), update_config: { failure_action: 'rollback' } },
  });
  await deploy('shop', { web: web('the old token') });
  const output = crashing(
    '\x1b[31mthe new\x1b[0m token was refused at port 80\x1b]0;title\x07',
    'no postgres://app:s3/cret@db/app, and s3/cret is wrong',
    'second line of key',
  );
  const { err } = await deploy('shop', { web: web('the new token', output) });
  expect(printed(err), err).toEqual([
    '$HOOK was refused at port 80',
    'no $DB, and $DB is wrong',
    '[secret key]',
  ]);
});

it('shows names in the output of a migration, but not in its log', async () => {
  const migrate = {
    image: 'app',
    restart: 'no',
    environment: { DB: 'postgres://app:open-sesame@db/app' },
    labels: { exit: '0', output: 'migrating postgres://app:open-sesame@db/app' },
    deploy: on('h2'),
  };
  const web = { image: 'app', depends_on: { migrate: { condition: 'service_completed_successfully' } } };
  const { code, err } = await deploy('wiki', { migrate, web });
  expect([code, printed(err)], err).toEqual([0, ['migrating $DB']]);
  const log = await run('logs wiki_migrate');
  expect(log.out + log.err).toContain('open-sesame');
});

it('prints the lines for a first deploy and an update, and those of two alike services once', async () => {
  const app = { image: 'app', labels: crashing('no module named pay'), restart: 'no' };
  const first = await deploy('twins', { web: app, worker: app });
  expect(printed(first.err), first.err).toEqual(['no module named pay']);
  const updated = await run('update twins_web --image other --json');
  expect(printed(updated.err), updated.err).toEqual(['no module named pay']);
  expect(JSON.parse(updated.out)).toMatchObject({ converged: false });
});

it('does not blame an earlier failure for a wait that has another cause', async () => {
  const deploying = { ...on('h1'), update_config: { failure_action: 'rollback' } };
  const web = (image: string, labels = {}) => ({
    image,
    labels,
    deploy: { ...deploying, placement: { ...deploying.placement, max_replicas_per_node: 1 } },
  });
  await deploy('blog', { web: web('good', { output: 'all is well' }) });
  expect(printed((await deploy('blog', { web: web('bad', crashing('broken')) })).err)).toEqual(['broken']);
  const { code, err } = await run('scale blog_web=2 --timeout 5s');
  expect([code, printed(err)], err).toEqual([1, []]);
});

it('ends without the lines if their host does not answer', async () => {
  const hanging = vi
    .spyOn(HOST_CALLS['failedOutput']!, 'serve')
    .mockReturnValue(new Promise(() => undefined));
  const web = { image: 'app', labels: crashing('broken'), restart: 'no', deploy: on('h2') };
  const { code, err } = await deploy('far', { web });
  expect(hanging).toHaveBeenCalled();
  hanging.mockRestore();
  expect([code, printed(err)], err).toEqual([1, []]);
  expect(err).toContain('exited with code 1');
});

it("gives the lines only to a user who may read the service's logs", async () => {
  const web = { image: 'app', labels: crashing('broken'), restart: 'no' };
  await deploy('mine', { web });
  await deploy('theirs', { web });
  writeFileSync(join(host.dir, 'ci.pub'), madeUpKey(0));
  await run(`user add ci ${join(host.dir, 'ci.pub')} --role deploy --stack mine`);
  const socket = await socketOfKey(host.dir, madeUpKey(0));
  const ask = (service: string) =>
    new Promise<number | undefined>((resolve) =>
      get({ socketPath: socket, path: `${API_PREFIX}/services/${service}/failed-output` }, (answer) =>
        resolve(answer.resume().statusCode),
      ),
    );
  expect(printed((await run('update mine_web --force', socket)).err)).toEqual(['broken']);
  expect([await ask('mine_web'), await ask('theirs_web')]).toEqual([200, 403]);
});
