/** Sign-in services and domains are tried as a visitor would (rule E24). */
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import {
  actOnDomainVisit,
  judgeDomainVisit,
  probeSignInService,
} from '../../../agent/features/domains/visit.ts';

it('finds a login page that admits everybody, at a server that refuses a Host with _', async () => {
  const server = createServer(({ url, headers }, answer) => {
    const status = url === '/check' || headers['x-forwarded-host'] === 'guarded.test' ? 401 : 200;
    answer.writeHead(headers.host?.includes('_') ? 400 : status).end();
  }).listen(0, '127.0.0.1');
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  const tried = (path: string, endpoints = [`127.0.0.1:${(server.address() as AddressInfo).port}`]) =>
    probeSignInService({
      ask: { service: 'auth_web', port: 8000, path, mustRefuse: true },
      endpoints,
      names: [],
    });
  expect(await tried('')).toContain('auth_web:8000 answers a request without a session with status 200');
  expect([await tried('/check'), await tried('', [])]).toEqual([null, undefined]);
  const signIns = [['a.test'], ['a.test', 'guarded.test']].map((names) => ({
    ask: { service: 'auth_web', port: 8000, path: '', mustRefuse: true },
    endpoints: [`127.0.0.1:${(server.address() as AddressInfo).port}`],
    names,
  }));
  expect(await actOnDomainVisit({ signIns })).toMatchObject([
    { isForAnyName: true },
    { isForAnyName: false },
  ]);
});

const [OWN, OTHER] = ['203.0.113.1', '203.0.113.2'];
const MESH = { status: 200, headers: {}, text: 'mesh' };
const silent = (address: string) => ({ address, http: 'ABORT_ERR', https: 'ABORT_ERR' });

it.each<[string, Parameters<typeof judgeDomainVisit>[1], string[], string[], RegExp]>([
  ['a silent address', [silent(OTHER)], [OWN], [], /^none of its addresses/],
  ['its own silent address', [silent(OWN)], [OWN], [], /^null$/],
  ['what may be its router', [silent(OTHER)], [], [], /^null$/],
  ['its router, if it knows only its IPv6 address', [silent(OTHER)], ['2001:db8::1'], [], /^null$/],
  ['an address of a VPN', [silent('100.64.0.7')], [OWN], [], /^null$/],
  ['a private IPv6 address', [silent('fd00::7')], ['2001:db8::1'], [], /^null$/],
  ['a router that has answered before', [silent(OTHER)], [], [OTHER], /^none of its addresses/],
  [
    'one silent address of two',
    [silent(OTHER), { address: OWN, http: MESH, https: MESH }],
    [OWN],
    [OWN],
    /^null$/,
  ],
  ['a failed handshake', [{ address: OTHER, http: MESH, https: 'EPROTO' }], [OWN], [], /^the TLS handshake/],
  ['a closed port', [{ ...silent(OTHER), http: MESH }], [OWN], [], /allow TCP 443/],
])('a host judges %s', (_, tried, own, reached, verdict) => {
  const vantage = { mesh: 'mesh', own, others: [], former: [] };
  expect(
    `${judgeDomainVisit({ name: 'a.test', hasCertificate: true }, tried, vantage, new Set(reached))}`,
  ).toMatch(verdict);
});
