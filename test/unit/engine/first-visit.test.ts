/** The agent judges a front page, with and without a running version to compare it with (rules C57, E24). */

import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import { findPreTrafficFault } from '../../../agent/features/checks/first-visit.ts';
import { probeForServerErrors, probeServedFrontPages } from '../../../agent/features/domains/visit.ts';

const address = '127.0.0.1';
const visit = { address, pages: [], signIns: [], warmUpMs: 0, silentMs: 0, workingPorts: [] };
const url = 'https://a.test/';
const page = {
  service: 'web',
  name: 'a.test',
  url,
  path: '/',
  route: { path: '', stripped: '', isTls: false },
  routes: [{ name: 'a.test', path: '' }],
};

/** Gives this answer at any name, except for status 200 at those in `allowed`. */
async function serving(status: number, headers = {}, text = '', allowed = ['localhost']): Promise<number> {
  const server = createServer((asked, answer) =>
    answer.writeHead(allowed.includes(asked.headers.host!) ? 200 : status, headers).end(text),
  );
  onTestFinished(() => void server.close());
  await once(server.listen(0, address), 'listening');
  return (server.address() as AddressInfo).port;
}

it.each([
  ['a rejected name', 200, 400, {}, 'status 400'],
  ['a rejected name of an API', 404, 400, {}, 'status 400'],
  ['a loop', 200, 307, { location: url }, 'redirects in a loop'],
  ['a server that always answers 400', 400, 400, {}, null],
  ['another library for WebSockets', 426, 400, {}, null],
  ['a fix', 400, 200, {}, null],
])('judges %s', async (_, before, after, headers, fault) => {
  const old = `${address}:${await serving(before)}`;
  const pages = [{ ...page, port: await serving(after, headers), serving: [old] }];
  expect(await findPreTrafficFault({ ...visit, pages })).toEqual(
    fault && { text: expect.stringContaining(fault), allowedMs: 0 },
  );
});

it.each([
  ['a name that works as localhost', 400, {}, '', ['localhost'], 'add a.test'],
  ['a misdirected request', 421, {}, '', [], 'add a.test'],
  ['a name that is forbidden, unlike localhost', 403, {}, '', ['localhost'], 'add a.test'],
  ['a loop', 301, { location: url }, '', ['localhost'], 'X-Forwarded-Proto'],
  ['a server for WebSockets', 400, {}, 'Bad Request', [], null],
  ['a gateway in front of one', 400, {}, '', ['localhost', 'any-name.invalid'], null],
  ['a private page', 403, {}, 'Forbidden', [], null],
])('judges %s in a first deploy', async (_, status, headers, text, allowed, fault) => {
  const port = await serving(status, headers, text, allowed);
  expect(
    (await probeServedFrontPages([{ ...page, port, serving: [`${address}:${port}`] }]))[0]?.fault,
  ).toEqual(fault && expect.stringContaining(fault));
});

it('finds a sign-in service that admits everybody', async () => {
  const ask = { service: 'auth', port: await serving(200), path: '', mustRefuse: true };
  const signIns = [{ ask, endpoints: [], names: ['a.test'] }];
  expect((await findPreTrafficFault({ ...visit, signIns }))?.text).toContain('admits everybody');
});

it('reads the status of each page', async () => {
  const pages = [await serving(500), await serving(404)].map((port) => ({
    ...page,
    port,
    serving: [`${address}:${port}`],
  }));
  expect(await probeForServerErrors(pages)).toEqual([
    expect.stringContaining(`${pages[0]?.port} with status 500`),
  ]);
});
