/** A worker serves domains, and gets their keys, only if an operator has said so (rule E8). */

import { expect, it } from 'vitest';
import { nextCertificateOrder } from '../../../agent/features/domains/acme/orderer.ts';
import { loadObject } from '../../../protocol/model/objects/store.ts';
import { accessRuleType } from '../../../protocol/model/objects/types/access.ts';
import {
  type AcmeOrder,
  certificateOf,
  saveAcmeDocumentCommand,
} from '../../../protocol/network/domains/documents.ts';
import { acmeOrderOf } from '../../../protocol/network/domains/orders.ts';
import { proxyPlan } from '../../../protocol/network/domains/proxy.ts';
import { renew } from '../../../sim/faults/upgrade.ts';
import { type Host, killAgent, startAgent } from '../../../sim/machine/host.ts';
import {
  addHost,
  commandOk,
  deploy,
  type Mesh,
  runFor,
  serviceSpec,
  stateOf,
} from '../../../sim/mesh/mesh.ts';
import { hostOf, readyMesh } from '../mesh/scenario.ts';

const LABEL = 'shoal.ingress';
const [ALL, NOTHING] = [['serves', 'key', 'hashes'], []];
const ALL_OLDER = { older: ['h1', 'h2', 'h3'], workers: ['h2', 'h3', 'h4'] };

const addDomain = (mesh: Mesh): unknown =>
  deploy(mesh, hostOf(mesh, 1), serviceSpec('web', 0, { Labels: { 'shoal.host': 'a.test' } }));

function storeKeys(mesh: Mesh): void {
  const at = Math.floor(stateOf(hostOf(mesh, 1)).wall);
  const texts = { chain: 'chain', key: 'key', issuer: 'Test', serial: '1', authority: null };
  const certificate = { ...texts, at, notBefore: at, notAfter: at + 1e9 };
  const rule = { allow: [], users: [{ name: 'ann', hash: 'hash' }], ask: null, headers: [] };
  commandOk(mesh, hostOf(mesh, 1), saveAcmeDocumentCommand('certificate', 'a.test', certificate));
  commandOk(mesh, hostOf(mesh, 1), { command: 'putObject', type: 'access-rule', name: 'staff', value: rule });
  runFor(mesh, 6_000);
}

function label(mesh: Mesh, host: string, value?: string): void {
  const set: Record<string, string> = value ? { [LABEL]: value } : {};
  commandOk(mesh, hostOf(mesh, 1), { command: 'setHostLabels', host, set, remove: value ? [] : [LABEL] });
  runFor(mesh, 6_000);
}

const serves = (host: Host): boolean => proxyPlan(stateOf(host))?.sites.length !== 0;

const gotBy = (host: Host): string[] => [
  ...(serves(host) ? ['serves'] : []),
  ...(certificateOf(stateOf(host), 'a.test') ? ['key'] : []),
  ...(loadObject(stateOf(host), accessRuleType, 'staff') ? ['hashes'] : []),
];

const runProxy = (host: Host): unknown =>
  host.agent?.loop.post({ kind: 'proxy', fault: null, image: 'caddy' });

it('gets nothing by default or by its own word, and all with the label of an operator', () => {
  const labels = (index: number) => (index === 3 ? { [LABEL]: 'true' } : {}) as Record<string, string>;
  const mesh = readyMesh(3, { workers: ['h2', 'h3'], labels });
  addDomain(mesh);
  storeKeys(mesh);
  expect(mesh.hosts.map(gotBy)).toEqual([ALL, NOTHING, NOTHING]);
  runProxy(hostOf(mesh, 3));
  label(mesh, 'h2', 'true');
  expect([gotBy(hostOf(mesh, 2)), gotBy(hostOf(mesh, 3)).includes('key')]).toEqual([ALL, false]);
  runProxy(hostOf(mesh, 2));
  label(mesh, 'h2');
  expect(serves(hostOf(mesh, 2))).toBe(false);
});

it('lacks the key of a certificate that is issued after its proxy was taken away', () => {
  const mesh = readyMesh(3, { workers: ['h2', 'h3'] });
  const next = () => nextCertificateOrder(stateOf(hostOf(mesh, 1)), 'a.test');
  const store = (order: AcmeOrder) =>
    commandOk(mesh, hostOf(mesh, 1), saveAcmeDocumentCommand('order', 'a.test', order));
  addDomain(mesh);
  label(mesh, 'h2', 'true');
  const open = { ...next(), url: 'begun', refusals: 2 };
  store(open);
  label(mesh, 'h3', 'false');
  expect(next()).toMatchObject({ key: open.key, url: 'begun' });

  label(mesh, 'h2');
  const renewed = next();
  expect(renewed).toMatchObject({ key: expect.not.stringContaining(open.key), url: null, refusals: 2 });
  store(renewed);
  runFor(mesh, 6_000);
  expect(next().key).toBe(renewed.key);
  expect(acmeOrderOf(stateOf(hostOf(mesh, 2)), 'a.test')?.key).not.toBe(renewed.key);
});

it('holds up no order while an operator host of 0.8 would give it each new key', () => {
  const mesh = readyMesh(3, { ...ALL_OLDER, workers: ['h2'] });
  const next = () => nextCertificateOrder(stateOf(hostOf(mesh, 1)), 'a.test');
  addDomain(mesh);
  for (const index of [1, 2]) renew(hostOf(mesh, index));
  runFor(mesh, 5_000);
  label(mesh, 'h2', 'true');
  const open = next();
  commandOk(mesh, hostOf(mesh, 1), saveAcmeDocumentCommand('order', 'a.test', open));
  label(mesh, 'h2');
  expect(next().key).toBe(open.key);
  renew(hostOf(mesh, 3));
  runFor(mesh, 5_000);
  expect(next().key).not.toBe(open.key);
});

it.each([[[1, 2, 3]], [[2, 3, 1]]])('keeps serving through an upgrade in the order %j', (order) => {
  const mesh = readyMesh(3, ALL_OLDER);
  const worker = hostOf(mesh, 2);
  label(mesh, 'h3', 'false');
  addDomain(mesh);
  runProxy(worker);
  runFor(mesh, 2_000);
  for (const index of order) {
    renew(hostOf(mesh, index));
    for (let step = 0; step < 25; step++) {
      runFor(mesh, 200);
      if (worker.agent) expect(serves(worker)).toBe(true);
    }
  }
  addHost(mesh);
  runFor(mesh, 5_000);
  killAgent(hostOf(mesh, 1));
  startAgent(hostOf(mesh, 1));
  runFor(mesh, 5_000);
  storeKeys(mesh);
  expect(mesh.hosts.map(gotBy)).toEqual([ALL, ALL, NOTHING, NOTHING]);
});

it.each([
  ['whose label was once removed', true, ALL],
  ['of a mesh without domains', false, NOTHING],
])('an upgrade decides for a worker %s', (_, hasDomain, got) => {
  const mesh = readyMesh(2, ALL_OLDER);
  label(mesh, 'h2');
  if (hasDomain) addDomain(mesh);
  for (const host of mesh.hosts) renew(host);
  runFor(mesh, 5_000);
  addDomain(mesh);
  storeKeys(mesh);
  expect(gotBy(hostOf(mesh, 2))).toEqual(got);
});

it('the upgrade of a second operator host labels no new worker, and undoes no removal of the label', () => {
  const mesh = readyMesh(3, { ...ALL_OLDER, workers: ['h3', 'h4'] });
  addDomain(mesh);
  for (const index of [1, 3]) renew(hostOf(mesh, index));
  runFor(mesh, 5_000);
  addHost(mesh);
  label(mesh, 'h3');
  renew(hostOf(mesh, 2));
  runFor(mesh, 5_000);
  storeKeys(mesh);
  expect(mesh.hosts.map(gotBy)).toEqual([ALL, ALL, NOTHING, NOTHING]);
});
