/**
 * The notes of a handshake, with certificates and admissions, through the greeting and the judgement of
 * invites.
 */
import { rmSync } from 'node:fs';
import type { CallStream } from '../../../agent/drivers/mesh/frame-stream.ts';
import {
  type CheckPeerChain,
  handshakeAsDialer,
  handshakeAsListener,
} from '../../../agent/drivers/mesh/handshake.ts';
import type { AdmissionPolicy } from '../../../agent/drivers/mesh/welcome.ts';
import { openAdmissionPolicy } from '../../../agent/features/joining/let-in.ts';
import type { Random } from '../../../protocol/base/random.ts';
import type { State } from '../../../protocol/base/state.ts';
import { encode } from '../../../protocol/base/wire/codec.ts';
import { signAdmission } from '../../../protocol/control/invites/admission.ts';
import {
  decodeChain,
  encodeChain,
  type MeshCertificate,
  signCertificate,
  verifyChain,
} from '../../../protocol/rows/trust/certificate.ts';
import { chance } from '../../../sim/faults/draws.ts';
import { chainOf, createCrypto, hostIdOf, MESH } from '../../../sim/machine/crypto.ts';
import { stateOf } from '../../../sim/mesh/mesh.ts';
import { pick } from '../../../sim/run/event.ts';
import { openHost } from '../host.ts';
import { donorsOf, mutate, mutateBytes } from '../mutate.ts';
import { makeFolder, refused, type Surface } from '../surface.ts';

const OWN = stateOf(openHost());
/** A member and a stranger, both invited by h2. */
const GUESTS = ['h4', 'h9'].map((name) => ({
  chain: decodeChain(chainOf(name, 'worker', OWN.wall, ['h2'])),
  admission: signAdmission(OWN, hostIdOf(name)),
}));
const ISSUERS = ['invite of h2', 'h2'].map(createCrypto);
const DONORS = donorsOf([...GUESTS, { uses: 1, notAfter: OWN.wall }, { refused: 'no', step: 'spare' }]);

function make(random: Random): Uint8Array {
  const { chain, admission } = pick(random, GUESTS);
  const at = pick(random, [0, 1]);
  const { signature: _, ...body } = Object(mutate(random, chain[at], DONORS));
  const shown = chance(random, 0.5) ? chain.with(at, signCertificate(body, ISSUERS[at]!.sign)) : chain;
  const note = {
    chain: encodeChain(shown),
    passes: chance(random, 0.5) ? [admission] : [],
    pass: admission,
    step: 'use',
  };
  const bytes = encode(shown === chain ? mutate(random, note, DONORS) : note);
  return chance(random, 0.05) ? mutateBytes(random, bytes) : bytes;
}

/**
 * Judges as `welcome.ts` does, but knows no key of a connection. `faults` gets exceptions, which the greeting
 * would show as refusals.
 */
const judgeBy =
  (admitter: AdmissionPolicy, { crypto, wall }: State, faults: unknown[]): CheckPeerChain =>
  (encoded, admissions, level) => {
    let chain: MeshCertificate[];
    try {
      chain = decodeChain(encoded);
    } catch (error) {
      return { refused: (error as Error).message };
    }
    try {
      const verdict = verifyChain(chain, MESH, crypto, wall);
      if (!verdict.ok) return { refused: verdict.why };
      const answer = admitter.admit(verdict.host, chain, admissions, level);
      return 'refused' in answer ? answer : { host: verdict.host, ...answer };
    } catch (error) {
      faults.push(error);
      throw error;
    }
  };

export const surface: Surface = {
  round: 1_000,
  make,
  open() {
    const folder = makeFolder();
    const host = openHost();
    const admitter = openAdmissionPolicy(folder, host.id, host.agent!.loop, () => undefined);
    const faults: unknown[] = [];
    const greeting = {
      ownHost: host.id,
      ownChain: OWN.identity.chain,
      ownAdmissions: admitter.admissions,
      keep: admitter.keep,
      judge: judgeBy(admitter, stateOf(host), faults),
      choose: () => true,
    };
    return {
      async give(input) {
        // The peer repeats its note at each step of the handshake.
        const stream = { read: async () => input, write: async () => undefined } as unknown as CallStream;
        try {
          await (input.length % 2 ? handshakeAsDialer : handshakeAsListener)(stream, greeting);
          return true;
        } catch (error) {
          if (faults.length > 0) throw error;
          return refused((error as Error).message);
        }
      },
      close: () => rmSync(folder, { recursive: true }),
    };
  },
};
