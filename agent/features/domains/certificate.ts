/** Reads certificates and keys in PEM, and checks that they match each other and their domain. */

import { createPrivateKey, type KeyObject, X509Certificate } from 'node:crypto';
import { isWildcardDomain } from '../../../protocol/base/formats/route.ts';
import { shoalCommand } from '../../../protocol/base/text/shell-word.ts';
import type { TlsCertificate } from '../../../protocol/network/domains/documents.ts';
import { utcMinuteText } from '../../../protocol/views/queries/domains.ts';

type Pair = Pick<TlsCertificate, 'chain' | 'key'>;

/**
 * Returns the PEM blocks with this label, normalised: editors and mail programs change line endings and add
 * spaces.
 */
const blocksIn = (text: string, label: string): string[] =>
  [...text.matchAll(new RegExp(`-----BEGIN (${label})-----([^-]*)-----END \\1-----`, 'g'))].map(
    ([, found, body = '']) =>
      `-----BEGIN ${found}-----\n${body.replace(/\s/g, '').replace(/.{1,64}/g, '$&\n')}-----END ${found}-----\n`,
  );

/** Parses the certificates in a PEM text. Throws a one-line error that begins with `what`. */
export function certificatesIn(text: string, what: string): X509Certificate[] {
  const blocks = blocksIn(text, 'CERTIFICATE');
  const begun = text.split('-----BEGIN CERTIFICATE').length - 1;
  if (begun === 0)
    throw new Error(`${what} has no certificate: use a PEM file, with a line BEGIN CERTIFICATE`);
  try {
    return Array.from({ length: begun }, (_, at) => new X509Certificate(blocks[at] ?? ''));
  } catch {
    throw new Error(`${what} has a damaged certificate: copy the file again`);
  }
}

function keyIn(text: string): KeyObject {
  if (/BEGIN ENCRYPTED|4,ENCRYPTED/.test(text))
    throw new Error('the key has a password: remove it with `openssl pkey -in KEY -out NEW`');
  try {
    return createPrivateKey(blocksIn(text, '(?:RSA |EC )?PRIVATE KEY')[0] ?? '');
  } catch {
    throw new Error('the key cannot be read: use a PEM file, with a line BEGIN PRIVATE KEY');
  }
}

/** Go's TLS knows these kinds of keys only. */
const isKnownKey = ({ asymmetricKeyType: type, asymmetricKeyDetails: details }: KeyObject): boolean =>
  ['rsa', 'ed25519', 'prime256v1', 'secp384r1', 'secp521r1'].includes(details?.namedCurve ?? String(type));

/**
 * Makes the stored document of a certificate. `authority` is the CA, or null for a certificate that an
 * operator supplied. Throws a one-line error if the certificate cannot serve the domain.
 */
export function toStoredCertificate(name: string, pair: Pair, authority: string | null): TlsCertificate {
  const all = certificatesIn(pair.chain, 'the chain');
  const key = keyIn(pair.key);
  const leaf = all.find((one) => one.checkPrivateKey(key));
  if (!leaf) throw new Error('the key does not match the certificate: use the key that it was ordered with');
  if (!isKnownKey(key)) throw new Error('Caddy does not support this kind of key: use RSA, P-256 or P-384');
  const names = (leaf.subjectAltName ?? '').toLowerCase().replaceAll('dns:', '');
  if (
    !(isWildcardDomain(name) ? names.split(', ').includes(name) : leaf.checkHost(name, { subject: 'never' }))
  )
    throw new Error(
      `the certificate is for ${names || 'no name'}: use one with ${name} in its subjectAltName`,
    );
  const notAfter = leaf.validToDate.getTime();
  if (authority === null && notAfter < Date.now())
    throw new Error(`the certificate expired on ${utcMinuteText(notAfter)}: use a valid one`);
  return {
    chain: [leaf, ...all.filter((one) => one !== leaf)].join(''),
    key: String(key.export({ type: 'pkcs8', format: 'pem' })),
    issuer: (/^O=(.*)$/m.exec(leaf.issuer) ?? /^CN=(.*)$/m.exec(leaf.issuer))?.[1] ?? 'unknown',
    serial: leaf.serialNumber,
    authority,
    notBefore: Math.max(0, leaf.validFromDate.getTime()),
    notAfter,
    at: Date.now(),
  };
}

/** Says why clients may reject a stored chain. It is no fault, since they may trust a private CA. */
export function tlsChainWarnings(name: string, chain: string): string[] {
  const all = certificatesIn(chain, 'the chain');
  const leaf = all[0]!;
  if (leaf.verify(leaf.publicKey))
    return [
      `browsers reject a self-signed certificate unless it is installed there: \`${shoalCommand('domain', 'cert', '--rm', name)}\` removes it`,
    ];
  if (all.some(({ publicKey }) => leaf.verify(publicKey))) return [];
  return [
    `the certificate of ${name} comes without that of its issuer, so clients reject it unless they trust that issuer directly: store the whole chain, such as certbot's fullchain.pem`,
  ];
}

const usable = new WeakMap<Pair, boolean>();

/**
 * True if the key matches the first certificate. Needed because a restore stores the backup's certificates
 * unchecked.
 */
export function hasMatchingKey(pair: Pair): boolean {
  try {
    if (!usable.has(pair)) usable.set(pair, new X509Certificate(pair.chain).checkPrivateKey(keyIn(pair.key)));
  } catch {
    usable.set(pair, false);
  }
  return usable.get(pair) === true;
}
