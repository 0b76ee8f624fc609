/** The agent compares a new version's front page with that of the running one (rule C57). */
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import { firstVisitFault } from '../../../agent/features/checks/first-visit.ts';

const address = '127.0.0.1';
const url = 'https://a.test/';

/** Gives this answer at the name a.test, and 200 at any other. */
async function serving(status: number, headers = {}): Promise<number> {
  const server = createServer((asked, answer) =>
    answer.writeHead(asked.headers.host === 'a.test' ? status : 200, headers).end(),
  );
  onTestFinished(() => void server.close());
  await once(server.listen(0, address), 'listening');
  return (server.address() as AddressInfo).port;
}

it.each([
  ['a rejected name', 200, 400, {}, 'status 400'],
  ['a rejected name of an API', 404, 400, {}, 'status 400'],
  ['a loop', 200, 307, { location: url }, 'redirects to itself'],
  ['a redirect that sets a cookie', 200, 302, { location: url, 'set-cookie': 'a=1' }, null],
  ['a new login page', 200, 302, { location: `${url}login` }, null],
  ['a server that always answers 400', 400, 400, {}, null],
  ['another library for WebSockets', 426, 400, {}, null],
  ['a fix', 400, 200, {}, null],
])('judges %s', async (_, before, after, headers, fault) => {
  const old = `${address}:${await serving(before)}`;
  const pages = [{ url, path: '/', port: await serving(after, headers), serving: [old] }];
  expect(await firstVisitFault({ address, pages, signIns: [] })).toEqual(
    fault && expect.stringContaining(fault),
  );
});

it('finds a sign-in service that admits everybody', async () => {
  const ask = { service: 'auth', port: await serving(200), path: '', mustRefuse: true };
  const signIns = [{ ask, endpoints: [], names: ['a.test'] }];
  expect(await firstVisitFault({ address, pages: [], signIns })).toContain('admits everybody');
});
