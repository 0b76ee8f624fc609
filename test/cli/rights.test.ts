/**
 * Calls each route of both APIs and each call between hosts with too few rights, as their tables list them
 * (rule A5).
 */
import { once } from 'node:events';
import { createServer, type IncomingMessage, type OutgoingHttpHeaders, request } from 'node:http';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { text } from 'node:stream/consumers';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { relaySocketPaths, unixSocketAddress } from '../../agent/drivers/engine/docker/mesh-socket/paths.ts';
import type { CallStream } from '../../agent/drivers/mesh/mesh.ts';
import { type CallHandlerContext, HOST_CALLS, serveCall } from '../../agent/serve/api/calls.ts';
import { DOCKER_ROUTES } from '../../agent/serve/docker-api/routes.ts';
import { API_PREFIX, type ApiRoutes } from '../../protocol/base/contract/api.ts';
import { CALLER_HEADER, LOWER_RIGHT_HEADER, type Right } from '../../protocol/base/contract/rights.ts';
import { API_ROUTES } from '../../protocol/base/contract/routes.ts';
import { EXEC_PROTOCOL } from '../../protocol/base/formats/exec-frames.ts';
import { decode, encode } from '../../protocol/base/wire/codec.ts';
import { createHost, endAll, type Host, on, startAgent } from './hosts.ts';
import { shoal } from './run.ts';

const READ = { [LOWER_RIGHT_HEADER]: 'read' };
const SECRET = 'hush-hush';
const CONTENT = Buffer.from(SECRET).toString('base64');
const Env = [`PASSWORD=${SECRET}`];

const command = ['serve', '--word', SECRET];
/** What Docker says of a container, with a value in each place that has one. */
const INSPECTED = {
  Id: 'abc',
  Name: '/web',
  Path: SECRET,
  Args: command,
  State: { Status: 'running', Error: SECRET, Health: { Status: 'healthy', Log: [{ Output: SECRET }] } },
  Config: {
    Env,
    Image: 'web:1',
    Cmd: command,
    Healthcheck: { Test: command },
    Labels: { 'traefik.enable': 'true', 'shoal.create': JSON.stringify({ Domainname: SECRET }) },
    Later: SECRET,
  },
  HostConfig: {
    NetworkMode: 'bridge',
    PortBindings: { '80/tcp': [{ HostIp: '127.0.0.1', HostPort: '8080' }] },
    LogConfig: { Type: 'splunk', Config: { 'splunk-token': SECRET } },
    Mounts: [{ VolumeOptions: { DriverConfig: { Options: { o: SECRET } } } }],
  },
};
const EXEC_EVENT = {
  Type: 'container',
  Action: `exec_start: ${SECRET}`,
  Actor: { ID: 'abc' },
  timeNano: 1e9,
};

let host: Host;
/** requests for the name `probe` that have reached the played engine */
const reached: string[] = [];
const engine = createServer(({ method, url = '' }, response) => {
  if (url.includes('probe')) reached.push(`${method} ${url}`);
  response.setHeader('Api-Version', '1.41');
  if (url.endsWith('/_ping')) response.end('OK');
  else if (/\/(containers|images)\/json/.test(url)) response.end('[]');
  else if (url.includes('/events?') && url.includes('until='))
    response.end(`${JSON.stringify(EXEC_EVENT)}\n`);
  else if (url.includes('/containers/web/'))
    response.end(url.endsWith('/json') ? JSON.stringify(INSPECTED) : url);
  else response.writeHead(404).end('page not found');
});

interface Asking {
  headers?: OutgoingHttpHeaders;
  body?: object;
  socketPath?: string;
}

/** Returns the status and the body as one text. */
async function ask(
  route: string,
  { headers = {}, body, socketPath = host.socket }: Asking = {},
): Promise<string> {
  const [method, path] = route.split(' ');
  const data = body && JSON.stringify(body);
  const length = data ? { 'content-length': data.length } : {};
  const sent = request({ socketPath, method, path, headers: { ...headers, ...length }, agent: false }).end(
    data,
  );
  const [answer] = (await once(sent, 'response')) as [IncomingMessage];
  // The stream of the state never ends, and its first line has all of it.
  if (path?.endsWith('/state')) {
    const [line] = await once(
      createInterface(answer).on('error', () => undefined),
      'line',
    );
    sent.destroy();
    return `${answer.statusCode} ${line}`;
  }
  return `${answer.statusCode} ${await text(answer)}`;
}

const own = (route: string, asking?: Asking): Promise<string> =>
  ask(route.replace(' ', ` ${API_PREFIX}`), asking);

/** Fills the parameters of a route. */
const filled = (route: string, name: string): string =>
  route
    .replace(/^\*/, 'POST')
    .replace(' *', ' /*')
    .replace(':kind', 'config')
    .replace(/[:*]\w+/g, name);

const needing = (right: Right, table: Record<string, { needs: Right }>): string[] =>
  Object.entries(table).flatMap(([key, row]) => (row.needs === right ? key : []));

beforeAll(async () => {
  host = await createHost('h1');
  const path = join(host.dir, 'engine.sock');
  engine.listen(path);
  await startAgent(host, ['--socket', host.socket, '--engine', `unix://${path}`, '--network', 'none']);
  await on(host, 'init');
  const web = {
    Name: 'web',
    TaskTemplate: { ContainerSpec: { Image: 'web:1', Env, Args: command } },
    Mode: { Replicated: { Replicas: 0 } },
  };
  expect(await own('POST /deploy', { body: { services: [web], pull: 'never' } })).toMatch(/^200/);
  for (const kind of ['config', 'secret'])
    expect(await own('POST /files', { body: { kind, name: 'web', content: CONTENT } })).toMatch(/^200/);
});

afterAll(async () => {
  await endAll();
  engine.close().closeAllConnections();
});

const expectHarmless = (answer: string): void => {
  expect(answer).not.toMatch(/^403/);
  for (const secret of [SECRET, CONTENT]) expect(answer).not.toContain(secret);
};

it('a reader may use only these routes besides GET and HEAD', () => {
  const open = [...needing('read', API_ROUTES), ...needing('read', DOCKER_ROUTES)];
  expect(open.filter((route) => !/^(GET|HEAD) /.test(route))).toEqual([
    'POST /deploy/live-folders',
    'POST /images/fit',
    'POST /whatif',
  ]);
});

describe("a reader of shoal's API", () => {
  it.each([...needing('admin', API_ROUTES), ...needing('deploy', API_ROUTES)])(
    'is refused %s',
    async (route) => {
      const upgrade = API_ROUTES[route as keyof ApiRoutes].kind === 'upgrade' && {
        connection: 'Upgrade',
        upgrade: EXEC_PROTOCOL,
      };
      const answer = await own(filled(route, 'web'), { headers: { ...READ, ...upgrade } });
      expect(answer).toMatch(/^403 .*NOT_ALLOWED.*needs the admin/);
    },
  );

  it.each(needing('read', API_ROUTES))('gets no secret from %s', async (route) => {
    expectHarmless(await own(filled(route, 'web'), { headers: READ }));
  });

  it('sees the names of variables, and an admin their values too', async () => {
    expect(await own('GET /services/web', { headers: READ })).toContain('"PASSWORD="');
    expect(await own('GET /services/web')).toContain(SECRET);
  });
});

describe.each<[string, () => Asking]>([
  ['by its header', () => ({ headers: READ })],
  [
    'by its socket, whatever its header says',
    () => ({
      socketPath: unixSocketAddress(relaySocketPaths(host.socket, true).agent),
      headers: { [LOWER_RIGHT_HEADER]: 'admin' },
    }),
  ],
])("a reader of Docker's API %s", (_, reader) => {
  const SHOWING = ['archive', 'export', 'top', 'changes'].map((end) => `GET /containers/:id/${end}`);
  const OF_ENGINE = ['GET /images/:name/get', 'GET /images/:name/json', 'GET /exec/:id/json', 'GET /:later'];

  it.each([...needing('admin', DOCKER_ROUTES), ...SHOWING, ...OF_ENGINE])('is refused %s', async (route) => {
    expect(await ask(filled(route, 'probe'), reader())).toMatch(/^403 .*read-only/);
    expect(reached).toEqual([]);
  });

  it.each(needing('read', DOCKER_ROUTES))('gets no secret from %s', async (route) => {
    const query = route === 'GET /events' ? '?since=1&until=2' : '';
    expectHarmless(await ask(filled(route, 'web') + query, reader()));
  });

  it('gets neither values of variables nor join tokens', async () => {
    for (const path of ['/containers/web/json', '/services/web'])
      expect(await ask(`GET ${path}`, reader())).toContain('"PASSWORD="');
    expect(await ask('GET /containers/web/logs?details=1', reader())).toMatch(/^200 .*\/logs$/);
    expect(await ask('GET /swarm', reader())).toContain('"JoinTokens":{"Worker":"","Manager":""}');
    expect(await ask('GET /swarm')).toMatch(/"Manager":"[^"]/);
  });

  it('gets what a proxy needs of a container, and its events without commands', async () => {
    const answer = await ask('GET /containers/web/json', reader());
    expect(JSON.parse(answer.replace(/^200 /, ''))).toMatchObject({
      State: { Status: 'running', Health: { Status: 'healthy' } },
      Config: { Image: 'web:1', Labels: { 'traefik.enable': 'true' } },
      HostConfig: { NetworkMode: 'bridge', PortBindings: INSPECTED.HostConfig.PortBindings },
    });
    expect(await ask('GET /events?since=1&until=2', reader())).toContain('"Action":"exec_start"');
    expect(await ask('GET /events?since=1&until=2')).toContain(EXEC_EVENT.Action);
  });

  it('sends nothing to the engine by a body or an upgrade', async () => {
    const { headers, ...rest } = reader();
    const upgrade = { ...headers, connection: 'Upgrade', upgrade: 'tcp' };
    expect(await ask('GET /images/json', { ...reader(), body: {} })).toMatch(/^403/);
    expect(await ask('GET /images/json', { ...rest, headers: upgrade })).toMatch(/^403/);
  });
});

it.each<OutgoingHttpHeaders>([
  { [LOWER_RIGHT_HEADER]: 'readonly' },
  { [LOWER_RIGHT_HEADER]: '' },
  { [LOWER_RIGHT_HEADER]: ['read', 'admin'] },
  { [CALLER_HEADER]: 'a'.repeat(65) },
  { [CALLER_HEADER]: 'a\tb' },
])('the header %j is refused', async (headers) => {
  for (const answer of [
    await own('DELETE /services/web', { headers }),
    await ask('DELETE /services/web', { headers }),
  ])
    expect(answer).toMatch(/^400 .*header x-shoal-\w+: /);
});

it('events name the user of the command, a client that names itself, and a container', async () => {
  const label = (name: string, env: Record<string, string>) =>
    shoal(['host', 'label', 'h1', `${name}=1`], { socket: host.socket, env });
  await label('a', { USER: 'root', SUDO_USER: 'alice' });
  await label('b', { USER: 'jürgen' });
  await ask('POST /secrets/create', {
    headers: { [CALLER_HEADER]: 'ci' },
    body: { Name: 'x', Data: CONTENT },
  });
  await ask('DELETE /secrets/x', { socketPath: unixSocketAddress(relaySocketPaths(host.socket).agent) });
  const lines = (await on(host, 'events', '--json')).out.trim().split('\n');
  const asked = lines.map((line) => JSON.parse(line)).filter(({ by }) => by !== null);
  expect(asked.slice(-4).map(({ kind, caller }) => [kind, caller])).toEqual([
    ['host.labelled', 'alice'],
    ['host.labelled', null],
    ['secret.created', 'ci'],
    ['secret.removed', 'a container'],
  ]);
  expect((await on(host, 'events')).out).toContain('were changed, by an operator on h1 (alice)');
});

describe('a worker', () => {
  /** Returns the answers to a call, on a host that has no part with which to serve it. */
  async function answersTo(call: string): Promise<unknown[]> {
    const answers: unknown[] = [];
    const stream: Partial<CallStream> = {
      read: async () => encode({ call }),
      write: async (bytes) => void answers.push(decode(bytes)),
      end: async () => undefined,
      abort: () => undefined,
    };
    const context: Partial<CallHandlerContext> = { isOperator: () => false, log: () => undefined };
    await serveCall(context as CallHandlerContext, 'worker', stream as CallStream);
    return answers;
  }

  it.each(needing('admin', HOST_CALLS))('is refused the call %s', async (call) => {
    expect(await answersTo(call)).toEqual([
      { refused: { code: 'NOT_ALLOWED', message: expect.stringContaining('joined as a worker') } },
    ]);
  });

  it('is refused a call that no row names', async () => {
    expect(await answersTo('constructor')).toMatchObject([{ refused: { code: 'BAD_REQUEST' } }]);
  });

  it('may make only the calls that give no settings or output of other hosts', async () => {
    const open = [
      'activity',
      'callBack',
      'ended',
      'events',
      'history',
      'image',
      'inService',
      'oldTasks',
      'operations',
      'platforms',
      'proxy',
      'requests',
      'standby',
      'standbyFolder',
      'standbys',
      'usage',
    ];
    expect(needing('read', HOST_CALLS).sort()).toEqual(open);
    for (const call of open) expect(JSON.stringify(await answersTo(call))).not.toContain('NOT_ALLOWED');
  });
});
