/** What `shoal domain cert` says about the chain of a certificate. */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { tlsChainWarnings, toStoredCertificate } from '../../../agent/features/domains/certificate.ts';
import { selfSigned } from '../../self-signed.ts';

const folder = mkdtempSync(join(tmpdir(), 'chain-'));
afterAll(() => rmSync(folder, { recursive: true }));
const issuer = selfSigned(folder, 'DNS:ca.test');
const stranger = selfSigned(folder, 'DNS:ca.test');
const own = selfSigned(folder, 'DNS:a.test');
const signing = ['x509', '-in', own.certFile, '-CA', issuer.certFile, '-CAkey', issuer.keyFile];
const leaf = execFileSync('openssl', signing, { encoding: 'utf8', stdio: 'pipe' });

it.each([
  ['a whole chain', [], leaf + issuer.cert],
  ['a reversed chain', [], issuer.cert + leaf],
  ['a certificate alone', ['fullchain.pem'], leaf],
  ['the chain of another issuer', ['fullchain.pem'], leaf + stranger.cert],
  ['a self-signed certificate', ['--rm'], own.cert],
])('%s is accepted, with the advice %j', (_, advice, chain) => {
  const stored = toStoredCertificate('a.test', { chain, key: own.key }, null);
  expect(tlsChainWarnings('a.test', stored.chain)).toEqual(
    advice.map((word) => expect.stringContaining(word)),
  );
});
