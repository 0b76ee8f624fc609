/** The notes of a handshake, with certificates and passes, through the greeting and the judgement of invites. */
import { rmSync } from 'node:fs';
import type { Gate } from '../../../agent/drivers/mesh/admission.ts';
import type { CallStream } from '../../../agent/drivers/mesh/frame-stream.ts';
import { greetAsDialer, greetAsListener, type Judge } from '../../../agent/drivers/mesh/greeting.ts';
import { openGate } from '../../../agent/features/joining/let-in.ts';
import { signPass } from '../../../protocol/invites/pass.ts';
import type { Random } from '../../../protocol/random.ts';
import type { State } from '../../../protocol/state.ts';
import {
  type Certificate,
  decodeChain,
  encodeChain,
  signCertificate,
  verifyChain,
} from '../../../protocol/trust/certificate.ts';
import { encode } from '../../../protocol/wire/codec.ts';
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
  pass: signPass(OWN, hostIdOf(name)),
}));
const ISSUERS = ['invite of h2', 'h2'].map(createCrypto);
const DONORS = donorsOf([...GUESTS, { uses: 1, notAfter: OWN.wall }, { refused: 'no', step: 'spare' }]);

function make(random: Random): Uint8Array {
  const { chain, pass } = pick(random, GUESTS);
  const at = pick(random, [0, 1]);
  const { signature: _, ...body } = Object(mutate(random, chain[at], DONORS));
  const shown = chance(random, 0.5) ? chain.with(at, signCertificate(body, ISSUERS[at]!.sign)) : chain;
  const note = { chain: encodeChain(shown), passes: chance(random, 0.5) ? [pass] : [], pass, step: 'use' };
  const bytes = encode(shown === chain ? mutate(random, note, DONORS) : note);
  return chance(random, 0.05) ? mutateBytes(random, bytes) : bytes;
}

/** Judges as the admission does, but knows no key of a connection. `faults` gets exceptions, which the greeting would show as refusals. */
const judgeBy =
  (gate: Gate, { crypto, wall }: State, faults: unknown[]): Judge =>
  (encoded, passes) => {
    let chain: Certificate[];
    try {
      chain = decodeChain(encoded);
    } catch (error) {
      return { refused: (error as Error).message };
    }
    try {
      const verdict = verifyChain(chain, MESH, crypto, wall);
      if (!verdict.ok) return { refused: verdict.why };
      const answer = gate.admit(verdict.host, chain, passes);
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
    const gate = openGate(folder, host.id, host.agent!.loop, () => undefined);
    const faults: unknown[] = [];
    const greeting = {
      ownHost: host.id,
      ownChain: OWN.identity.chain,
      ownPasses: gate.passes,
      keep: gate.keep,
      judge: judgeBy(gate, stateOf(host), faults),
      choose: () => true,
    };
    return {
      async give(input) {
        // The peer repeats its note at each step of the handshake.
        const stream = { read: async () => input, write: async () => undefined } as unknown as CallStream;
        try {
          await (input.length % 2 ? greetAsDialer : greetAsListener)(stream, greeting);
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
