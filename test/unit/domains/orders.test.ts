/** Which host orders a certificate and when, and which hosts can read its key. */
import { describe, expect, it } from 'vitest';
import { newAcmeKey } from '../../../agent/features/domains/acme/orderer.ts';
import {
  AcmeRateLimit,
  AcmeRefusal,
  classifyAcmeError,
} from '../../../agent/features/domains/acme/problem.ts';
import { orderForRetry } from '../../../agent/features/domains/acme/retry.ts';
import { obtainCertificateInThread } from '../../../agent/features/domains/acme/thread.ts';
import { ACME_DIRECTORIES } from '../../../protocol/base/formats/domains.ts';
import type { Command } from '../../../protocol/base/input.ts';
import { fileVersionsOf } from '../../../protocol/model/objects/files/versions.ts';
import {
  ACME_SINGLETON_NAME,
  type AcmeOrder,
  readAcmeDocument,
  saveAcmeDocumentCommand,
  type TlsCertificate,
} from '../../../protocol/network/domains/documents.ts';
import { dueCertificateNames, obsoleteAcmeDocuments } from '../../../protocol/network/domains/orders.ts';
import { answerFreshness } from '../../../protocol/views/queries/hosts.ts';
import {
  addHost,
  commandOk,
  deploy,
  type Mesh,
  runFor,
  runUntilTrue,
  serviceSpec,
  split,
  stateOf,
} from '../../../sim/mesh/mesh.ts';
import { hostOf, readyMesh } from '../mesh/scenario.ts';

const [MINUTE, DAY] = [60_000, 86_400_000];
const NAME = 'a.test';
const authority = ACME_DIRECTORIES.letsencrypt;

type Stored = (now: number) => Command;

/** A certificate for 90 days. */
const aged =
  (days: number, more: Partial<TlsCertificate> = {}, name = NAME): Stored =>
  (now) => {
    const at = now - days * DAY;
    const texts = { chain: 'chain', key: 'key', issuer: 'Test', serial: '1' };
    return saveAcmeDocumentCommand('certificate', name, {
      ...texts,
      authority,
      at,
      notBefore: at,
      notAfter: at + 90 * DAY,
      ...more,
    });
  };
const tried =
  (minutesAgo: number, more: Partial<AcmeOrder>): Stored =>
  (now) => {
    const counts = { tries: 1, refusals: 0, breaks: 0, limitedUntil: 0, at: now - minutesAgo * MINUTE };
    return saveAcmeDocumentCommand('order', NAME, {
      authority,
      account: 'a',
      key: 'key',
      url: null,
      challenge: undefined,
      ...{ fault: null, failingSince: undefined, replaces: undefined },
      ...counts,
      ...more,
    });
  };
const refused = (times: number, minutesAgo: number): Stored =>
  tried(minutesAgo, {
    tries: times,
    refusals: times,
    fault: { text: 'no', whole: undefined, isRefusal: true },
  });
const staging: Stored = () =>
  saveAcmeDocumentCommand('settings', ACME_SINGLETON_NAME, {
    authority: ACME_DIRECTORIES.staging,
    root: null,
    email: null,
    image: undefined,
    isImageNamed: undefined,
    trustedProxies: undefined,
    keptHeaders: undefined,
  });

function meshWith(stored: Stored[], hosts = 2): Mesh {
  const mesh = readyMesh(hosts);
  const first = hostOf(mesh, 1);
  deploy(
    mesh,
    first,
    serviceSpec('web', 0, { Labels: { 'shoal.host': `${NAME}, http://b.test, *.c.test` } }),
  );
  for (const make of stored) commandOk(mesh, first, make(Math.floor(stateOf(first).wall)));
  runFor(mesh, 3_000);
  return mesh;
}

const ordering = ({ hosts }: Mesh): string[] =>
  hosts.flatMap((host) => dueCertificateNames(stateOf(host)).map(() => host.name));

describe('the number of hosts that order, in a whole mesh and in one that is cut in two (rule E7)', () => {
  it.each<[string, number, number, Stored[]]>([
    ['a new name', 1, 2, []],
    ['a certificate with 31 days left', 0, 0, [aged(59)]],
    ['a certificate with 29 days left', 1, 0, [aged(61)]],
    ['a certificate with 9 days left', 1, 2, [aged(81)]],
    ['a renewal that has begun', 1, 2, [aged(61), tried(1, { url: 'order' })]],
    ["an operator's own that has expired", 0, 0, [aged(99, { authority: null })]],
    ['a certificate of the staging server', 1, 2, [aged(1, { authority: ACME_DIRECTORIES.staging })]],
    ['a good certificate after a change to the staging server', 0, 0, [aged(85), staging]],
    ['a refusal a minute ago', 0, 0, [refused(1, 1)]],
    ['a refusal three minutes ago', 1, 0, [refused(1, 3)]],
    ['a fourth refusal 59 minutes ago', 0, 0, [refused(4, 59)]],
    ['a fourth refusal 61 minutes ago', 1, 2, [refused(4, 61)]],
    ['a seventh refusal 7 hours ago', 0, 0, [refused(7, 7 * 60)]],
    ['a seventh refusal 9 hours ago', 1, 2, [refused(7, 9 * 60)]],
    ['a renewal that an operator has asked for', 1, 2, [aged(1), tried(1, { replaces: '1' })]],
    ['such a request for an earlier certificate', 0, 0, [aged(1), tried(1, { replaces: '0' })]],
    ['a wildcard of your own', 0, 0, [aged(1, { authority: null }, '*.test')]],
    ['a wildcard of your own that has expired', 1, 2, [aged(99, { authority: null }, '*.test')]],
    ['a rate limit', 0, 0, [tried(999, { limitedUntil: 4e12 })]],
  ])('%s: %i and %i', (_, whole, cut, stored) => {
    const mesh = meshWith(stored);
    expect(ordering(mesh)).toHaveLength(whole);
    split(mesh, [hostOf(mesh, 1)], [hostOf(mesh, 2)]);
    runFor(mesh, 15_000);
    expect(ordering(mesh)).toHaveLength(cut);
  });
});

describe('every answer of every host', () => {
  const failing =
    (hours: number): Stored =>
    (now) =>
      tried(1, { failingSince: now - hours * 60 * MINUTE })(now);

  it.each<[string, string | null, Stored[]]>([
    ['a renewal that has failed for 23 hours', null, [aged(60.97), failing(23)]],
    ['a renewal that has failed for 25 hours', 'the renewal of a.test is overdue', [aged(61.1), failing(25)]],
    ['a renewal on request that has failed for 25 hours', 'the renewal of a.test', [aged(9), failing(25)]],
    ['a renewal that no host has begun for two days', 'the certificate expires on', [aged(62)]],
    ['a first order that has failed for 25 hours', 'a.test has no certificate', [failing(25)]],
    ['a failure before the present certificate', null, [aged(2), failing(99)]],
  ])('after %s warns: %s', (_, words, stored) => {
    for (const host of meshWith(stored).hosts)
      expect(answerFreshness(stateOf(host)).warnings).toEqual(words ? [expect.stringContaining(words)] : []);
  });
});

describe('an order', () => {
  it('on request does not replace a good certificate by one of the staging CA', () => {
    const state = stateOf(hostOf(meshWith([aged(1), staging], 1), 1));
    expect(orderForRetry(state, NAME)).toMatchObject({ message: expect.stringContaining('staging') });
  });

  it('goes to the next host after a try that broke off', () => {
    const hosts = [0, 1].flatMap((breaks) => ordering(meshWith([tried(5, { breaks })])));
    expect(hosts.sort()).toEqual(['h1', 'h2']);
  });

  it('is not made by a new host that still lacks the key of the certificate', () => {
    const mesh = meshWith([aged(1)], 1);
    for (let joined = 0; joined < 5; joined++) {
      const joiner = addHost(mesh);
      runUntilTrue(mesh, 15_000, () => {
        expect(ordering(mesh)).toEqual([]);
        return readAcmeDocument(stateOf(joiner), 'certificate', NAME) !== null;
      });
    }
  });

  it('ends with its certificate, and a certificate without a name ends when it expires', () => {
    const mesh = meshWith([refused(1, 1), aged(99), aged(1, {}, 'young.test'), aged(91, {}, 'old.test')], 1);
    const state = stateOf(hostOf(mesh, 1));
    expect(fileVersionsOf(state.table, 'order', NAME)).toEqual([]);
    expect(obsoleteAcmeDocuments(state).map(({ name }) => name)).toEqual(['old.test']);
  });
});

it('workers read the key of a certificate only if they run a proxy, and never that of the account (rule E8)', () => {
  const mesh = readyMesh(3, { workers: ['h2', 'h3'] });
  const first = hostOf(mesh, 1);
  commandOk(mesh, first, {
    command: 'setHostLabels',
    host: 'h2',
    set: { 'shoal.ingress': 'true' },
    remove: [],
  });
  commandOk(mesh, first, aged(0)(0));
  commandOk(mesh, first, saveAcmeDocumentCommand('account', ACME_SINGLETON_NAME, { key: 'key', at: 0 }));
  runFor(mesh, 3_000);
  const states = mesh.hosts.map(stateOf);
  expect(states.map((state) => readAcmeDocument(state, 'certificate', NAME) !== null)).toEqual([
    true,
    true,
    false,
  ]);
  expect(states.map((state) => readAcmeDocument(state, 'account') !== null)).toEqual([true, false, false]);
});

describe('an error of the authority', () => {
  const problem = (status: number, kind: string, after?: string) =>
    classifyAcmeError(
      { status, headers: { 'retry-after': after }, data: { type: `urn:ietf:params:acme:error:${kind}` } },
      0,
    );

  it.each([
    ['120', 2 * MINUTE],
    ['Fri, 02 Jan 1970 00:00:00 GMT', DAY],
    [undefined, 60 * MINUTE],
  ])('with Retry-After %s is a pause of %i ms', (after, until) => {
    expect(problem(429, 'rateLimited', after)).toEqual(new AcmeRateLimit('status 429', until));
  });

  it('ends the order only if it is a refusal', () => {
    expect(problem(400, 'rejectedIdentifier')).toBeInstanceOf(AcmeRefusal);
    expect(problem(500, 'serverInternal')?.constructor).toBe(Error);
    expect(problem(400, 'badNonce')).toBe(null);
  });
});

it('an authority that cannot be reached fails with the words of the network', async () => {
  const settings = {
    authority: 'https://127.0.0.1:9/dir',
    root: null,
    email: null,
    image: '',
    trustedProxies: [],
    keptHeaders: [],
  };
  const request = {
    name: NAME,
    settings,
    accountKey: newAcmeKey(),
    order: { key: newAcmeKey(), url: null },
    challenge: 'http-01',
    hasZone: false,
  } as const;
  const nothing = async () => undefined;
  const steps = { onOrdered: nothing, check: nothing, publish: nothing, withdraw: nothing };
  await expect(obtainCertificateInThread(request, steps, new AbortController().signal)).rejects.toThrow(
    'ECONNREFUSED',
  );
});
