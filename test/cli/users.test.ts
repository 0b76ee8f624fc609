/**
 * Users on two real agents: each route with each role, the commands of a deployer, events, and a restore
 * (rules A6, A7).
 */
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { type IncomingMessage, request } from 'node:http';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { DOCKER_ROUTES } from '../../agent/serve/docker-api/routes.ts';
import { API_PREFIX, type ApiRoutes } from '../../protocol/base/contract/api.ts';
import { API_ROUTES } from '../../protocol/base/contract/routes.ts';
import { EXEC_PROTOCOL } from '../../protocol/base/formats/exec-frames.ts';
import { madeUpKey } from '../unit/made-up-key.ts';
import { createHost, endAgent, endAll, type Host, inviteOf, on, startAgent, until } from './hosts.ts';
import { type Ran, shoal } from './run.ts';
import { socketOfKey, usersFlags } from './user-socket.ts';

const VALUE = 'hush-hush';
const USERS = {
  support: ['read', '--stack', 'shop'],
  ci: ['deploy', '--stack', 'shop', '--stack', 'pr-*'],
  lead: ['admin'],
};
type Name = keyof typeof USERS;
const keyFor = (name: Name): string => madeUpKey(Object.keys(USERS).indexOf(name));

let [first, second] = [] as unknown as [Host, Host];
let firstAgent: Awaited<ReturnType<typeof startAgent>>;
const sockets = {} as Record<Name, string>;

function file(name: string, content: string): string {
  writeFileSync(join(first.dir, name), content);
  return join(first.dir, name);
}
const stackFile = (more = '') =>
  file(
    'compose.yml',
    `services:\n  web:\n    image: x\n    command: [sh, -c, 'echo hello; sleep 999']\n    stop_grace_period: 1s\n    environment: {PASSWORD: ${VALUE}}\n    secrets: [key]\n${more}secrets: {key: {content: one}}\n`.replace(
      '{content: one}',
      `{file: ${file('key', 'one')}}`,
    ),
  );
const add = (name: Name, host = first) =>
  on(host, 'user', 'add', name, file('key.pub', `\uFEFF${keyFor(name)} a@b\r\n`), '--role', ...USERS[name]);
const as = (name: Name, ...args: string[]): Promise<Ran> =>
  shoal(args, { socket: sockets[name], env: { USER: 'forged' } });
const done = (ran: Ran): string => (ran.code === 0 ? ran.out : expect.fail(`${ran.out}${ran.err}`));
const refused = (why: string) => ({ code: 1, err: expect.stringContaining(why) });

async function open(name: Name, route: string, body?: object, headers = {}): Promise<IncomingMessage> {
  const [method, path] = route.split(' ');
  const sent = request({ socketPath: sockets[name], method, path, headers, agent: false }).end(
    body && JSON.stringify(body),
  );
  return (await once(sent, 'response'))[0];
}

/** Calls a route for the stack's service `web`. Returns the status and the body. */
async function ask(name: Name, route: keyof ApiRoutes, stack: string): Promise<string> {
  const service = `${stack}_web`;
  const image = `shoal.invalid/${stack}/web:${'a'.repeat(64)}`;
  const deploy = { stack, services: [{ Name: service, TaskTemplate: { ContainerSpec: { Image: 'x' } } }] };
  const bodies: Partial<Record<keyof ApiRoutes, object>> = {
    ...{
      'POST /deploy': deploy,
      'POST /deploy/plan': deploy,
      'POST /deploy/tags': deploy,
      'POST /deploy/local-files': { ...deploy, local: [] },
    },
    ...{ 'POST /stop': { names: [stack] }, 'POST /start': { names: [stack] }, 'POST /run': { service } },
    ...{
      'POST /services/:service/scale': { replicas: 0 },
      'POST /services/:service/update': { force: true },
    },
    ...{
      'POST /image-data': { image },
      'POST /exec': { target: service, command: ['true'] },
      'POST /forward': { target: service, port: 80 },
      'POST /copy': { target: service, action: 'read', path: '/' },
    },
    ...{
      'POST /stacks/:stack/config': { text: '' },
      'POST /files': { kind: 'secret', name: `${stack}_key`, content: 'YQ==' },
    },
  };
  const path = route
    .replace(' ', ` ${API_PREFIX}`)
    .replace(':stack', stack)
    .replace('/backups/:name', `/backups/${stack}`)
    .replace(':image', encodeURIComponent(image))
    .replace(':task', `${service}.1`)
    .replace(':kind', 'secret');
  const upgrade =
    API_ROUTES[route].kind === 'upgrade' ? { connection: 'Upgrade', upgrade: EXEC_PROTOCOL } : {};
  const answer = await open(
    name,
    path.replace(/:\w+/g, service),
    bodies[route] ?? bodies[route.replace(/\/plan$/, '') as typeof route],
    upgrade,
  );
  return `${answer.statusCode} ${route === 'GET /state' ? await once(answer, 'data').finally(() => answer.destroy()) : await text(answer)}`;
}

beforeAll(async () => {
  [first, second] = [await createHost('first'), await createHost('second')];
  [firstAgent] = (await Promise.all(
    [first, second].map((host) => startAgent(host, ['--socket', host.socket, ...usersFlags(host.dir)])),
  )) as [typeof firstAgent];
  done(await on(first, 'init'));
  done(await on(second, 'join', await inviteOf(first)));
  for (const stack of ['shop', 'bank']) done(await on(first, 'deploy', '-f', stackFile(), stack));
  for (const name of Object.keys(USERS) as Name[]) {
    expect(done(await add(name))).toContain('can log in to first, second');
    sockets[name] = await socketOfKey(first.dir, keyFor(name));
  }
});

afterAll(endAll);

it('each host has the keys, with nothing but the forced command', async () => {
  const lines = readFileSync(join(second.dir, 'users/.ssh/authorized_keys'), 'utf8').trim().split('\n');
  expect(
    lines
      .map((line) => /^restrict,command="exec \S+env -i .* --as SHA256:[\w+/]{43}" (.*)$/.exec(line)?.[1])
      .sort(),
  ).toEqual([0, 1, 2].map(madeUpKey));
  expect(done(await as('support', 'user', 'ls'))).toMatch(
    /ci +deploy +shop, pr-\* +- +SHA256:\S+ +never +first, second/,
  );
});

describe.each<Name>(['support', 'ci'])('%s', (name) => {
  const routes = Object.keys(API_ROUTES) as (keyof ApiRoutes)[];
  const isAbove = (route: keyof ApiRoutes) =>
    API_ROUTES[route].needs === 'admin' || (API_ROUTES[route].needs === 'deploy' && name === 'support');

  it.each(routes.filter(isAbove))('is refused %s in its own stack', async (route) => {
    expect(await ask(name, route, 'shop')).toMatch(/^403 .*has the role/);
  });

  it.each(
    routes.filter((route) => 'scope' in API_ROUTES[route] && !isAbove(route) && !route.includes('cancel')),
  )('is refused %s in another stack', async (route) => {
    expect(await ask(name, route, 'bank')).toMatch(/^403 .*may not/);
  });

  it.each(routes.filter((route) => API_ROUTES[route].needs === 'read'))(
    'gets no value from %s',
    async (route) => {
      expect(await ask(name, route, 'bank')).not.toContain(VALUE);
    },
  );

  it("is refused each route of Docker's API, whatever its headers say", async () => {
    for (const route of [...Object.keys(DOCKER_ROUTES), 'GET /_ping', 'POST /SHA256:again']) {
      const answer = await open(
        name,
        route
          .replace(/^\*/, 'POST')
          .replace(' *', ' /*')
          .replace(/[:*]\w+/g, 'a'),
        undefined,
        { 'x-shoal-right': 'admin' },
      );
      expect(`${answer.statusCode} ${await text(answer)}`, route).toMatch(/^403 /);
    }
  });

  it('reads the logs of its own stacks, also among those of a host', async () => {
    const [{ host }] = JSON.parse(done(await on(first, 'ps', 'shop_web', '--json'))).data;
    expect(done(await as(name, 'logs', `host:${host}`))).not.toContain('bank');
    expect(done(await as(name, 'logs', 'shop'))).toContain('hello');
    expect(await as(name, 'logs', 'shop', 'bank')).toMatchObject(refused('may not use the stack bank'));
  });
});

it('an admin has everything', async () => {
  expect(await ask('lead', 'GET /services/:service', 'bank')).toContain(VALUE);
  expect((await open('lead', 'GET /services')).resume().statusCode).toBe(200);
});

it('a deployer has the everyday commands, and the events say so', async () => {
  const since = new Date().toISOString();
  for (const line of [
    `deploy --dry-run -f ${stackFile('    deploy: {replicas: 2}\n')} shop`,
    `deploy -f ${join(first.dir, 'compose.yml')} shop`,
    ...['update shop_web --env A=b', 'rollback shop_web', 'scale shop_web=1', 'restart shop_web.1'],
    ...[`secret set shop_key ${file('two', 'two')}`, `cp shop_web:/etc/hostname ${first.dir}/copied`],
    ...[
      'exec shop_web true secret-word',
      'run shop_web -- true',
      'stack config shop',
      'stop shop',
      'start shop',
    ],
    ...[`deploy -f ${join(first.dir, 'compose.yml')} --expires 7d pr-1`, 'rm --stack pr-1'],
  ])
    expect(await as('ci', ...line.split(' ')), line).toMatchObject({ code: 0 });
  const events = done(await on(second, 'events', '--user', 'ci', '--since', since, '--json'));
  expect(events).not.toMatch(/forged|secret-word|request.refused/);
  expect([...new Set(events.match(/(?<="kind":")[^"]+/g))].sort()).toEqual([
    ...[
      'secret.updated',
      'service.deployed',
      'service.removed',
      'service.rolled-back',
      'service.started',
      'service.stopped',
    ],
    ...['service.updated', 'task.copied', 'task.exec', 'task.restarted'],
  ]);
});

it('a deployer neither enters a privileged service nor reads its file, nor cancels the operation of another', async () => {
  done(
    await on(
      first,
      'deploy',
      '-d',
      '-f',
      stackFile('  vpn: {image: x, command: sleep 999, stop_grace_period: 1s, labels: {shoal.later: "1"}}\n'),
      'pr-2',
    ),
  );
  await until('it runs', async () => (await on(first, 'exec', 'pr-2_vpn', 'true')).code === 0);
  for (const line of [
    'exec pr-2_vpn true',
    'cp pr-2_vpn:/etc/hostname -',
    'run pr-2_vpn true',
    'restart pr-2_vpn.1',
    'stack config pr-2',
    'rm --stack pr-2',
  ])
    expect(await as('ci', ...line.split(' ')), line).toMatchObject(refused('pr-2_vpn, since it has'));
  done(await on(first, 'rm', 'pr-2_vpn'));
  expect(await as('ci', 'stack', 'config', 'pr-2')).toMatchObject(refused('the removed service pr-2_vpn'));
  expect((await on(first, 'stack', 'config', 'shop')).err).toContain('the user ci wrote this file');
  const running = await open('lead', `POST ${API_PREFIX}/run`, { service: 'bank_web' });
  const { id } = JSON.parse(String(await once(running, 'data')).split('\n')[0]!).operation;
  expect((await open('ci', `POST ${API_PREFIX}/operations/${id}/cancel`)).resume().statusCode).toBe(403);
  running.destroy();
});

it('refusals are events, but ten a minute at most', async () => {
  const refusals = done(await on(first, 'events', '--user', 'support')).match(
    /request.refused .*, by the user support through first/g,
  );
  expect(refusals?.length).toBeGreaterThanOrEqual(10);
  expect(refusals?.length).toBeLessThan(100);
});

it('a private key never leaves the machine', async () => {
  const path = file('id', '-----BEGIN OPENSSH PRIVATE KEY-----\n');
  expect(await shoal(['user', 'add', 'a', path, '--role', 'admin'], { socket: '/nowhere' })).toMatchObject(
    refused('this is a private key'),
  );
});

it('a removal ends open logs, and a restore admits the user only with --users', async () => {
  const backup = join(first.dir, 'mesh.json');
  done(await on(first, 'backup', backup));
  const logs = await open('support', `GET ${API_PREFIX}/services/shop/logs?follow=true`);
  const ended = new Promise((resolve) =>
    logs
      .resume()
      .on('error', () => undefined)
      .on('close', resolve),
  );
  done(await on(second, 'user', 'rm', 'support'));
  await ended;
  expect(await on(first, 'restore', backup)).toMatchObject({
    code: 1,
    out: expect.stringMatching(/user support +skipped +add --users/),
  });
  expect(await as('support', 'ps')).toMatchObject(refused('this SSH key belongs to no user'));
  await on(first, 'restore', '--users', backup);
  done(await as('support', 'ps'));
});

it('events outlive their host, and a removal names the host that has not confirmed it', async () => {
  await endAgent(firstAgent, 'SIGKILL');
  expect(done(await on(second, 'events', '--user', 'ci'))).toMatch(
    /a command was run in shop_web.1, by the user ci through first/,
  );
  expect(await on(second, 'user', 'rm', 'ci')).toMatchObject(
    refused('ci may keep their previous access on first'),
  );
});
