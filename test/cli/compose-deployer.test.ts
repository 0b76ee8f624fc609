/**
 * `shoal compose` with a deployer's key on a real agent: through a context where sshd can run, otherwise
 * through the key's socket.
 */
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { Readable } from 'node:stream';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { createClient } from '../../cli/connection/client/client.ts';
import { rememberHost } from '../../cli/connection/contexts/store.ts';
import type { ServiceInfo } from '../../protocol/base/contract/api.ts';
import { ADMIN_ONE_OFF_LABEL, ONE_OFF_LABEL } from '../../protocol/base/formats/labels.ts';
import { madeUpKey } from '../unit/made-up-key.ts';
import { createHost, endAll, type Host, LAUNCHER, on, startAgent, until } from './hosts.ts';
import { type Surroundings, shoal } from './run.ts';
import { type Sshd, startSshd, withoutSshd } from './sshd.ts';
import { socketOfKey, usersFlags } from './user-socket.ts';

const DONE = /^exit 0/;

let host: Host;
let sshd: Sshd | undefined;
let admin: Surroundings;
let deployer: Surroundings;

/** Runs a subcommand for the project `stack`, and returns the exit code and all output. */
async function compose(user: Surroundings, stack: string, line: string, input = ''): Promise<string> {
  const stdin = Readable.from([Buffer.from(input)]);
  const args = ['compose', '-p', stack, ...line.split(' ')];
  const { code, out, err } = await shoal(args, { ...user, cwd: join(host.dir, 'project'), stdin });
  return `exit ${code}: ${out}${err}`;
}

const own = (line: string, input = '') => compose(deployer, 'shop', line, input);
const answer = async (...args: string[]) => JSON.parse((await on(host, ...args, '--json')).out).data;
const services = (): Promise<ServiceInfo[]> => answer('services');
const tasksOf = (stack: string): Promise<string> => compose(admin, stack, 'ps -q');

function writeProject(): void {
  const idle = {
    image: 'x',
    command: ['sh', '-c', 'echo ready; exec sleep 1000'],
    stop_grace_period: '1s',
    deploy: { update_config: { monitor: '1ms' } },
  };
  const tool = { image: 'x', command: ['true'], profiles: ['tools'] };
  const folder = join(host.dir, 'project');
  const services = {
    db: idle,
    web: idle,
    mounted: { ...tool, volumes: [`${folder}:/project`] },
    privileged: { ...tool, privileged: true },
  };
  mkdirSync(folder);
  writeFileSync(join(folder, 'compose.yaml'), JSON.stringify({ services }));
}

beforeAll(async () => {
  host = await createHost('h1');
  await startAgent(host, ['--socket', host.socket, ...usersFlags(host.dir)]);
  const { mesh } = await answer('init');
  const key = join(host.dir, 'key.pub');
  writeFileSync(key, madeUpKey(0));
  await on(host, 'user', 'add', 'ci', key, '--role', 'deploy', '--stack', 'shop');
  const socket = await socketOfKey(host.dir, madeUpKey(0));
  admin = { socket: host.socket };
  deployer = { socket };
  writeProject();
  if (withoutSshd) return;

  sshd = await startSshd({ PATH: `${dirname(LAUNCHER)}:/usr/bin:/bin`, SHOAL_SOCKET: socket });
  const env = { ...sshd.env, HOME: join(host.dir, 'home') };
  rememberHost(env, mesh, sshd.address, 'production');
  deployer = { env };
}, 200_000);

afterAll(async () => {
  await sshd?.close();
  await endAll();
});

it('deploys one service of its own stack, and then all', async () => {
  expect(await own('up -d db')).toMatch(DONE);
  expect(await own('ps --services')).toMatch(/^exit 0: db\n(?!web)/);
  expect(await own('up -d')).toMatch(DONE);
  expect(await own('ps --services')).toMatch(/^exit 0: db\nweb\n/);
});

it('reads logs, and runs commands with their input and exit code', async () => {
  await until('the line is in the log', async () =>
    (await compose(admin, 'shop', 'logs db')).includes('ready'),
  );
  expect(await own('logs --no-log-prefix db')).toMatch(/^exit 0: ready\n/);
  expect(await own('exec db sh', 'echo inside; exit 7')).toMatch(/^exit 7: inside\n/);
  expect(await own('run --rm web sh', 'echo beside; exit 8')).toMatch(/^exit 8: beside\n/);
});

it('restarts and stops its own services', async () => {
  expect(await own('restart web')).toMatch(/^exit 0: restarted shop_web\.1/);
  expect(await own('stop web')).toMatch(DONE);
  expect(await compose(admin, 'shop', 'ps --services')).toMatch(/^exit 0: db\n(?!web)/);
});

it('is refused for another stack', async () => {
  expect(await compose(admin, 'bank', 'up -d db')).toMatch(DONE);
  const before = await tasksOf('bank');
  for (const line of ['up -d', 'up -d web', 'logs db', 'exec db true', 'run db true', 'restart', 'stop'])
    expect.soft(await compose(deployer, 'bank', line), line).toMatch(/^exit 1.*may not .*bank/s);
  expect(await tasksOf('bank')).toBe(before);
});

it('may not run a service with a bind mount or with privileged', async () => {
  expect(await own('run mounted')).toMatch(/^exit 1.*may not give .* the bind mount/s);
  expect(await own('run privileged')).toMatch(/^exit 1.*may not give .*privileged/s);
});

/** Returns the labels that a one-off command of this user has while it runs. */
async function labelsOfRun(user: Surroundings, name: string): Promise<Record<string, string>> {
  const findOneOff = async () => (await services()).find((one) => one.name.startsWith('shop_db-run-'));
  await until('earlier commands are gone', async () => !(await findOneOff()));
  const release = join(host.dir, name);
  const ran = compose(user, 'shop', 'run db sh', `until [ -e ${release} ]; do sleep 0.1; done`);
  await until('the command exists', async () => Boolean(await findOneOff()));
  const params = { service: (await findOneOff())!.name };
  const { data } = await createClient(host.socket).call('GET /services/:service', { params });
  writeFileSync(release, '');
  expect(await ran).toMatch(DONE);
  return data.spec.Labels ?? {};
}

it("marks an admin's one-off command, and not a deployer's", async () => {
  const ofDeployer = await labelsOfRun(deployer, 'deployer');
  expect(ofDeployer).toHaveProperty([ONE_OFF_LABEL], 'shop_db');
  expect(ofDeployer).not.toHaveProperty([ADMIN_ONE_OFF_LABEL]);
  expect(await labelsOfRun(admin, 'admin')).toHaveProperty([ADMIN_ONE_OFF_LABEL], 'true');
});
