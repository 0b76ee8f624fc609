/** The advice of `shoal domains` about an address in DNS that belongs to no host. */
import { expect, it } from 'vitest';
import { judgeForeignAddress, type MeshIdAnswers } from '../../../agent/features/domains/in-front.ts';

const [OTHER, CLOUDFLARE] = ['203.0.113.9', '104.16.0.1'];
const answer = (status: number, headers = {}) => ({ status, headers, text: status === 200 ? 'mesh' : '' });
const [mesh, toHttps] = [answer(200), answer(301, { location: 'https://a.test/' })];
const via = (sender: string) => answer(200, { 'shoal-untrusted-proxy': sender });
const SILENT = { http: 'ABORT_ERR', https: 'ABORT_ERR' };

it.each<[string, string, MeshIdAnswers, string[], RegExp]>([
  ['a CDN that redirects', CLOUDFLARE, { http: toHttps, https: mesh }, [], /^$/],
  ['a router before a proxy of 0.2', OTHER, { http: mesh, https: answer(404) }, [], /^$/],
  [
    'an untrusted CDN',
    CLOUDFLARE,
    { http: toHttps, https: via('172.64.0.9 https') },
    [],
    /^note .*add cloudflare to/,
  ],
  [
    'an untrusted end of TLS',
    OTHER,
    { http: mesh, https: via('10.0.0.2 http') },
    [],
    /^fault .*403: add 10.0.0.2 to/,
  ],
  ['a strict CDN', CLOUDFLARE, { http: mesh, https: answer(526) }, [], /^fault .*SSL mode to Full/],
  [
    'a bot rule',
    CLOUDFLARE,
    { http: answer(403), https: answer(403) },
    [],
    /^fault Cloudflare .* 403 .*its rules/,
  ],
  [
    'a CDN without a certificate',
    CLOUDFLARE,
    { http: mesh, https: 'EPROTO' },
    [],
    /^fault the TLS handshake .*one level/,
  ],
  ['one that also redirects', CLOUDFLARE, { http: toHttps, https: 'EPROTO' }, [], /^fault the TLS handshake/],
  ['a slow CDN', CLOUDFLARE, SILENT, [], /^fault DNS points to Cloudflare/],
  ['a balancer without port 80', OTHER, { http: 'ECONNREFUSED', https: mesh }, [], /^fault .*port 80 too/],
  [
    'a trusted balancer without hosts',
    OTHER,
    { http: answer(503), https: answer(503) },
    [OTHER],
    /^fault the CDN or load balancer/,
  ],
  [
    'another server',
    OTHER,
    { http: answer(404), https: 'EPROTO' },
    [],
    /^fault .*404.*otherwise correct the record/,
  ],
  ['nothing', OTHER, SILENT, [], /^fault .*correct the record, or forward the port/],
  [
    'IPv6 on a host without it',
    '2606:4700::1',
    { http: 'ENETUNREACH', https: 'ENETUNREACH' },
    [],
    /^note .*IPv6/,
  ],
])('%s', (_, address, answers, trusted, advice) => {
  const domain = { name: 'a.test', isPlain: false, orderedBy: 'h1' };
  const { faults, notes } = judgeForeignAddress(address, domain, answers, { mesh: 'mesh', trusted });
  expect([...faults.map((line) => `fault ${line}`), ...notes.map((line) => `note ${line}`)].join()).toMatch(
    advice,
  );
});

it.each<[string, MeshIdAnswers, boolean]>([
  ['a failed handshake', { http: mesh, https: 'EPROTO' }, true],
  ['a refused certificate', { http: toHttps, https: answer(526) }, true],
  ['the former server of the name', { http: toHttps, https: answer(404) }, false],
  ['silence', SILENT, false],
])('whether %s means that HTTPS fails', (_, answers, fails) => {
  const domain = { name: 'a.test', isPlain: false, orderedBy: 'h1' };
  const { failsHttps = false } = judgeForeignAddress(CLOUDFLARE, domain, answers, {
    mesh: 'mesh',
    trusted: [],
  });
  expect(failsHttps).toBe(fails);
});
