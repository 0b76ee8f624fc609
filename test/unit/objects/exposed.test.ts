/** Secrets, logins and certificates that a removed host could read (rule S2). */
import { beforeEach, expect, it } from 'vitest';
import { orderForRetry } from '../../../agent/features/domains/acme/retry.ts';
import type { FileKind } from '../../../protocol/base/contract/files.ts';
import { ACME_DIRECTORIES } from '../../../protocol/base/formats/domains.ts';
import { hostState } from '../../../protocol/membership/verdict/view.ts';
import {
  ACME_SINGLETON_NAME,
  type AcmeOrder,
  saveAcmeDocumentCommand,
} from '../../../protocol/network/domains/documents.ts';
import { dueCertificateNames, mayReplaceAcmeAccount } from '../../../protocol/network/domains/orders.ts';
import { exposedSecretWarnings } from '../../../protocol/views/queries/exposed.ts';
import { listStoredFiles } from '../../../protocol/views/queries/files.ts';
import { cutPower, type Host } from '../../../sim/machine/host.ts';
import {
  addHost,
  commandOk,
  deploy,
  heal,
  type Mesh,
  runFor,
  runUntilTrue,
  serviceSpec,
  split,
  stateOf,
} from '../../../sim/mesh/mesh.ts';
import { atRest, hostOf, readyMesh } from '../mesh/scenario.ts';

let mesh: Mesh;
let h1: Host;
let h2: Host;
let h3: Host;

beforeEach(() => {
  mesh = readyMesh(3);
  [h1, h2, h3] = [hostOf(mesh, 1), hostOf(mesh, 2), hostOf(mesh, 3)];
});

function set(kind: FileKind, name: string, text: string, host = h1): void {
  const file = { kind, name, bytes: new TextEncoder().encode(text), isFolder: false };
  commandOk(mesh, host, { command: 'setFile', file, stack: null });
}

function removeThird(): void {
  runFor(mesh, 1_000);
  cutPower(h3);
  runUntilTrue(mesh, 30_000, () => hostState(stateOf(h1), h3.id) === 'failed');
  commandOk(mesh, h1, { command: 'removeHost', host: 'h3', force: true });
  runFor(mesh, 2_000);
}

const exposed = (host = h1): string[] =>
  listStoredFiles(stateOf(host), 'secret').flatMap(({ name, exposedTo }) =>
    exposedTo ? `${name} ${exposedTo}` : [],
  );

it('are named, also on a later host, until they get another value', () => {
  set('secret', 'db', 'one');
  set('secret', 'own', 'one', h3);
  set('login', 'ghcr.io', '{}');
  set('config', 'page', 'public');
  expect(exposedSecretWarnings(stateOf(h1))).toEqual([]);
  removeThird();
  set('secret', 'later', 'one');
  const newcomer = addHost(mesh);
  atRest(mesh, 15_000);
  for (const host of [h1, h2, newcomer]) expect(exposed(host)).toEqual(['db h3', 'own h3']);
  expect(exposedSecretWarnings(stateOf(newcomer))).toEqual([
    expect.stringContaining('`shoal secret set db`'),
    expect.stringContaining('`shoal secret set own`'),
    expect.stringContaining('`shoal login ghcr.io`'),
  ]);
  set('secret', 'db', 'one');
  set('secret', 'own', 'two');
  set('login', 'ghcr.io', '{"a":1}');
  expect(exposedSecretWarnings(stateOf(h1))).toEqual([
    expect.stringContaining('the removed host h3 could read the secret db'),
  ]);
});

it('are named again when a rollback or a command brings the old value back', () => {
  set('secret', 'db', 'one');
  const ContainerSpec = { Image: 'web:1', Secrets: [{ File: { Name: 'db' }, SecretName: 'db' }] };
  deploy(mesh, h1, serviceSpec('web', 0, { TaskTemplate: { ContainerSpec } }));
  removeThird();
  set('secret', 'db', 'two');
  expect(exposed()).toEqual([]);
  commandOk(mesh, h1, { command: 'rollback', service: 'web' });
  expect(exposed()).toEqual(['db h3']);
  set('secret', 'db', 'three');
  expect(exposed()).toEqual([]);
  set('secret', 'db', 'one');
  expect(exposed()).toEqual(['db h3']);
});

it('include what a host has set before it heard of the removal', () => {
  split(mesh, [h1], [h2, h3]);
  removeThird();
  set('secret', 'meanwhile', 'one', h2);
  heal(mesh);
  runUntilTrue(mesh, 30_000, () => exposed().join() === 'meanwhile h3');
});

it('a certificate is ordered anew, with new keys for the account and the order', () => {
  const authority = ACME_DIRECTORIES.letsencrypt;
  const at = Math.floor(stateOf(h1).wall);
  const dates = { at, notBefore: at, notAfter: at + 90 * 86_400_000 };
  const issued = (key: string) => ({ chain: 'chain', key, issuer: 'Test', serial: key, authority, ...dates });
  deploy(mesh, h1, serviceSpec('web', 0, { Labels: { 'shoal.host': 'a.test, own.test' } }));
  commandOk(mesh, h1, saveAcmeDocumentCommand('account', ACME_SINGLETON_NAME, { key: 'old', at }));
  commandOk(mesh, h1, saveAcmeDocumentCommand('certificate', 'a.test', issued('old')));
  commandOk(
    mesh,
    h1,
    saveAcmeDocumentCommand('certificate', 'own.test', { ...issued('old'), authority: null }),
  );
  const order = { ...(orderForRetry(stateOf(h1), 'a.test') as AcmeOrder), url: 'begun', replaces: undefined };
  commandOk(mesh, h1, saveAcmeDocumentCommand('order', 'a.test', order));
  const work = () =>
    [h1, h2]
      .map(stateOf)
      .flatMap((state) => [
        ...dueCertificateNames(state),
        ...(mayReplaceAcmeAccount(state) ? ['account'] : []),
      ]);
  runFor(mesh, 3_000);
  expect(work()).toEqual([]);

  removeThird();
  expect(work()).toEqual(['a.test', 'account']);
  expect(orderForRetry(stateOf(h1), 'a.test')).toMatchObject({
    url: null,
    key: expect.not.stringContaining(order.key),
  });
  commandOk(mesh, h1, saveAcmeDocumentCommand('account', ACME_SINGLETON_NAME, { key: 'new', at }));
  commandOk(mesh, h1, saveAcmeDocumentCommand('certificate', 'a.test', issued('new')));
  runFor(mesh, 1_000);
  expect(work()).toEqual([]);
  expect(exposedSecretWarnings(stateOf(h2))).toEqual([
    expect.stringContaining('`shoal domain cert own.test CHAIN KEY`'),
  ]);
});
