/**
 * Invites as `shoal join` reads them. Most have a valid checksum, and half have valid signatures over changed
 * certificates.
 */
import type { Random } from '../../../protocol/base/random.ts';
import {
  type CertificateBody,
  type MeshCertificate,
  signCertificate,
} from '../../../protocol/rows/trust/certificate.ts';
import { decodeAndVerifyInvite, formatInvite } from '../../../protocol/rows/trust/invite.ts';
import { chance } from '../../../sim/faults/draws.ts';
import { createCrypto, hostIdOf } from '../../../sim/machine/crypto.ts';
import { pick } from '../../../sim/run/event.ts';
import { WALL } from '../../unit/wire-fixtures/specimens.ts';
import { donorsOf, mutate, mutateText } from '../mutate.ts';
import { refused, type Surface } from '../surface.ts';

const [ROOT, FOUNDER, INVITE] = [createCrypto('root'), createCrypto('founder'), createCrypto('invite')];
const MESH = hostIdOf('root');
const COMMON = {
  version: 1,
  mesh: MESH,
  role: 'operator',
  serial: 'a',
  notBefore: WALL,
  notAfter: WALL + 1e9,
} as const;
const BODIES: CertificateBody[] = [
  { ...COMMON, kind: 'invite', subject: INVITE.publicKey, issuer: FOUNDER.publicKey, uses: 3 },
  { ...COMMON, kind: 'host', subject: FOUNDER.publicKey, issuer: ROOT.publicKey, dh: FOUNDER.publicKey },
];
const certify = (body: CertificateBody, at: number): MeshCertificate =>
  signCertificate(body, [FOUNDER, ROOT][at]!.sign);

const VALID = {
  mesh: MESH,
  chain: BODIES.map(certify),
  seed: new Uint8Array(32),
  addresses: ['10.0.0.1:7946'],
};
const TEXT = formatInvite(VALID, ROOT.hash);
const DONORS = donorsOf([VALID]);

function textOf(random: Random): string {
  if (chance(random, 0.1)) return mutateText(random, TEXT);
  if (chance(random, 0.5)) return formatInvite(Object(mutate(random, VALID, DONORS)), ROOT.hash);
  const at = pick(random, [0, 1]);
  const changed = certify({ ...Object(mutate(random, BODIES[at], DONORS)) }, at);
  return formatInvite({ ...VALID, chain: VALID.chain.with(at, changed) }, ROOT.hash);
}

export const surface: Surface = {
  round: 1_000,
  make: (random) => Buffer.from(textOf(random)),
  open: () => ({
    give(input) {
      const parsed = decodeAndVerifyInvite(Buffer.from(input).toString(), ROOT, WALL + 1);
      return parsed.ok || refused(parsed.why);
    },
  }),
};
