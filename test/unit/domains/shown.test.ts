/** The table of `shoal domains`, and the answer to a retry during a rate limit. */

import { expect, it } from 'vitest';
import { orderForRetry } from '../../../agent/features/domains/acme/retry.ts';
import type { Style } from '../../../cli/base/output/output.ts';
import { domainTable } from '../../../cli/follow/domains/table.ts';
import type { DomainInfo } from '../../../protocol/base/contract/domains.ts';
import type { DomainOrPortHealth } from '../../../protocol/base/contract/status.ts';
import { ACME_DIRECTORIES, NO_ROUTE_PORT } from '../../../protocol/base/formats/domains.ts';
import { saveAcmeDocumentCommand } from '../../../protocol/network/domains/documents.ts';
import { commandOk, deploy, serviceSpec, stateOf } from '../../../sim/mesh/mesh.ts';
import { hostOf, readyMesh } from '../mesh/scenario.ts';

const PLAIN = new Proxy({}, { get: () => (text: string) => text }) as Style;
const ROUTE = { path: '/api', service: 'shop_api', port: 80, redirect: null, tasks: 1 };
const CERTIFICATE = { issuer: 'Test', serial: '1', until: '2030-01-02T00:00:00Z', isOwn: false };
const DOMAIN: DomainInfo = {
  name: 'a.test',
  state: 'ready',
  isPlain: false,
  routes: [ROUTE],
  certificate: CERTIFICATE,
  orderedBy: 'h1',
  order: null,
  hosts: ['h1', 'h2'],
  addresses: [],
  faults: [],
};
const AT_RISK: DomainOrPortHealth = {
  type: 'domain',
  name: 'a.test/api',
  service: 'shop_api',
  stack: 'shop',
  health: 'at-risk',
  reason: 'shop_db is stopped',
};

it.each<[Partial<DomainInfo>, RegExp]>([
  [{}, /https:\/\/a\.test\/api +shop_api:80 \(1 task\) +ready +2 +from Test, until 2030-01-02 +public/],
  [{ certificate: { ...CERTIFICATE, isOwn: true } }, /your own, from Test/],
  [{ routes: [{ ...ROUTE, port: NO_ROUTE_PORT }] }, /subdomains that users deploy +ready/],
  [{ routes: [{ ...ROUTE, service: '', access: 'staff' }] }, /the console .* staff/],
  [{ health: [AT_RISK] }, /\(1 task\) +at risk +2 .*\na\.test\/api is at risk: shop_db is stopped$/],
  [{ health: [AT_RISK], state: 'failed' }, /\(1 task\) +failed +2 .*public$/],
  [{ faults: ['the CA refused'] }, /^a\.test: the CA refused$/m],
])('a domain with %j is shown as %s', (more, shown) => {
  expect(domainTable([{ ...DOMAIN, ...more }], PLAIN)).toMatch(shown);
});

it('a retry during a rate limit says why the order waits, and until when', () => {
  const mesh = readyMesh(1);
  const host = hostOf(mesh, 1);
  deploy(mesh, host, serviceSpec('web', 0, { Labels: { 'shoal.host': 'a.test' } }));
  const order = saveAcmeDocumentCommand('order', 'a.test', {
    authority: ACME_DIRECTORIES.letsencrypt,
    account: 'a',
    key: 'key',
    url: null,
    fault: { text: 'too many orders', whole: undefined, isRefusal: false },
    failingSince: undefined,
    replaces: undefined,
    tries: 1,
    refusals: 0,
    breaks: 0,
    challenge: undefined,
    limitedUntil: Date.parse('2100-01-02T03:04Z'),
    at: 0,
  });
  commandOk(mesh, host, order);
  expect(orderForRetry(stateOf(host), 'a.test')).toEqual({
    code: 'BUSY',
    message: expect.stringMatching(/^too many orders \(the order resumes automatically on 2100-01-02.03:04/),
  });
});
