/** Docker's API on the sockets of real agents, with a played engine that tells what has reached it. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import {
  createServer,
  type IncomingMessage,
  type RequestOptions,
  request,
  type Server,
  type ServerResponse,
} from 'node:http';
import { connect, type Socket } from 'node:net';
import { join } from 'node:path';
import { json, text } from 'node:stream/consumers';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { relaySocketPaths, unixSocketAddress } from '../../agent/drivers/engine/docker/mesh-socket/paths.ts';
import { createHost, endAll, type Host, on, startAgent, until } from './hosts.ts';

const RELAY = join(import.meta.dirname, '../../agent/drivers/engine/docker/mesh-socket/relay.ts');

/** Both hosts share the engine. */
let operator: Host;
let worker: Host;
let engine: Server;
/** answers of the engine that have begun and do not end by themselves */
const held = new Set<ServerResponse>();
/** The first host that asks for the container `starting` gets it late, and the other does not have it. */
let inspections = 0;

async function play(message: IncomingMessage, response: ServerResponse): Promise<void> {
  const { url = '', headersDistinct: headers } = message;
  response.setHeader('Api-Version', '1.41');
  if (url.endsWith('/_ping')) response.end('OK');
  else if (url.includes('/echo'))
    response.end(JSON.stringify({ url, headers, size: (await text(message)).length }));
  else if (url.includes('/containers/json')) response.end('[{"Id":"abc","Names":["/web"],"Created":1}]');
  else if (url.endsWith('/starting/json') && ++inspections === 1)
    setTimeout(() => response.end('{"Id":"def","Name":"/starting"}'), 2_500);
  else if (url.endsWith('/starting/top')) response.end('found');
  else if (url.endsWith('/hold')) {
    held.add(response.on('close', () => held.delete(response)));
    response.flushHeaders();
  } else response.writeHead(404).end('page not found');
}

beforeAll(async () => {
  [operator, worker] = [await createHost('operator'), await createHost('worker')];
  const path = join(operator.dir, 'engine.sock');
  engine = createServer((message, response) => void play(message, response)).listen(path);
  engine.on('upgrade', async (message, socket, head) => {
    const { url } = message;
    socket.on('error', () => undefined);
    if (url?.endsWith('/refused'))
      return void socket.end('HTTP/1.1 409 Conflict\r\nContent-Length: 6\r\n\r\npaused');
    const body = await text(message);
    socket.write(`HTTP/1.1 101 UPGRADED\r\nConnection: Upgrade\r\nUpgrade: tcp\r\n\r\nfirst ${body}${head}`);
    if (url?.endsWith('/quiet')) return;
    socket.on('end', () => socket.end(' last')).pipe(socket, { end: false });
  });
  for (const host of [operator, worker])
    await startAgent(host, ['--socket', host.socket, '--engine', `unix://${path}`, '--network', 'none']);
  await on(operator, 'init');
  const invite = (await on(operator, 'invite', '--role', 'worker')).out.trim();
  expect(await on(worker, 'join', invite)).toMatchObject({ code: 0 });
});

afterAll(async () => {
  await endAll();
  engine.close().closeAllConnections();
});

const send = async (path: string, options: RequestOptions = {}, body = ''): Promise<IncomingMessage> =>
  (
    await once(
      request({ socketPath: operator.socket, path, agent: false, ...options })
        .on('error', () => undefined)
        .end(body),
      'response',
    )
  )[0];

it("names a version of its own, not the engine's", async () => {
  expect((await send('/_ping', { method: 'HEAD' })).headers).toMatchObject({
    'api-version': '1.50',
    swarm: 'active/manager',
  });
  expect(await json(await send('/version'))).toMatchObject({ ApiVersion: '1.50', MinAPIVersion: '1.24' });
});

it.each([
  ['/v1.99/version', 'client version 1.99 is too new. Maximum supported API version is 1.50'],
  ['/v1.12/version', 'client version 1.12 is too old'],
  ['/containers/json?filters=[', 'invalid filter'],
  ['/events?since=yesterday', 'invalid value for since'],
  ['/events?since=9&until=5', 'cannot be after'],
])("refuses %s in Docker's form", async (path, words) => {
  const answer = await send(path);
  expect([answer.statusCode, answer.headers['content-type']]).toEqual([400, 'application/json']);
  expect(await json(answer)).toEqual({ message: expect.stringContaining(words) });
});

// On a busy machine the other host may answer too late, so these tests ask until it is reached.
describe.each([
  ['this host', ''],
  ['another host', '/node/worker'],
])('the engine of %s', (_, base) => {
  it.each([
    ['', '/v1.41'],
    ['/v1.50', '/v1.41'],
    ['/v1.30', '/v1.30'],
  ])('gets version "%s" as %s, with query, repeated headers and a large body', async (given, clamped) => {
    const options = { method: 'POST', headers: { 'x-twice': ['a', 'b'] } };
    await expect
      .poll(async () => json(await send(`${base}${given}/echo?a=%26&a=2`, options, 'x'.repeat(5e6))))
      .toMatchObject({ url: `${clamped}/echo?a=%26&a=2`, headers: options.headers, size: 5e6 });
  });

  it('has its headers sent at once, and each side notices when the other breaks off', async () => {
    const answers: IncomingMessage[] = [];
    await until('two answers have begun', async () => {
      const answer = await send(`${base}/hold`);
      return answer.statusCode === 200 && answers.push(answer) === 2;
    });
    answers[0]!.destroy();
    await expect.poll(() => held.size).toBe(1);
    for (const response of held) response.destroy();
    await expect(text(answers[1]!)).rejects.toThrow('aborted');
  });

  it('loses no byte around an upgrade, goes on after the end of input, and may refuse', async () => {
    const headers = 'Host: x\r\nConnection: Upgrade\r\nUpgrade: tcp\r\nContent-Length: 2';
    const upgrade = (path: string): Promise<string> =>
      text(connect(operator.socket).end(`POST ${base}${path} HTTP/1.1\r\n${headers}\r\n\r\n{}early`));
    await expect
      .poll(() => upgrade('/session'))
      .toMatch(/^HTTP\/1.1 101 UPGRADED\r\n.*\r\n\r\nfirst \{\}early last$/s);
    await expect.poll(() => upgrade('/refused')).toMatch(/^HTTP\/1.1 409 .*paused$/s);
  });
});

it('refuses streams above the limit, and frees those of clients that left a quiet container', async () => {
  const headers = { connection: 'Upgrade', upgrade: 'tcp' };
  const clients: Socket[] = [];
  while (clients.length < 256) {
    const asked = request({ socketPath: worker.socket, path: '/quiet', headers, agent: false }).end();
    clients.push((await once(asked, 'upgrade'))[1]);
  }
  const statusOf = async (path: string) =>
    (await send(path, { socketPath: worker.socket })).resume().statusCode;
  expect([await statusOf('/echo'), await statusOf('/version')]).toEqual([503, 200]);
  for (const client of clients) client.destroy();
  await expect.poll(() => statusOf('/echo')).toBe(200);
});

it('lists a container once if two agents share its engine', async () => {
  expect(await json(await send('/containers/json'))).toMatchObject([{ Names: ['/web'] }]);
});

it('waits for a slow engine if no other has the container', async () => {
  expect(await text(await send('/containers/starting/top'))).toBe('found');
});

it('keeps a worker from the engines of other hosts', async () => {
  await expect
    .poll(async () => text(await send('/node/operator/echo', { socketPath: worker.socket })))
    .toContain('a host that joined as a worker cannot use Docker on other hosts');
});

it("gives containers neither shoal's own API nor the engines of other hosts", async () => {
  const socketPath = relaySocketPaths(operator.socket).agent;
  const statusOf = async (path: string) => (await send(path, { socketPath })).resume().statusCode;
  expect(await Promise.all(['/echo', '/shoal/v1/ping', '/node/worker/echo'].map(statusOf))).toEqual([
    200, 404, 403,
  ]);
});

it('has a socket for containers even if its path is too long for an address', async () => {
  const host = await createHost('long');
  const socket = join(host.dir, 's').padEnd(107, 's');
  const flags = ['--socket', socket, '--engine', `unix://${engine.address()}`, '--network', 'none'];
  await startAgent({ ...host, socket }, flags);
  const { mounted, agent } = relaySocketPaths(socket);
  const relay = spawn(process.execPath, [RELAY, mounted, agent]);
  onTestFinished(() => void relay.kill());
  await expect
    .poll(async () => text(await send('/_ping', { socketPath: unixSocketAddress(mounted) })))
    .toBe('OK');
});
