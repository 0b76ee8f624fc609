/** Messages of a connected member, through the decoder and the core's steps. */

import type { Message } from '../../../protocol/base/message.ts';
import { decode, encode } from '../../../protocol/base/wire/codec.ts';
import { decodeMessage, encodeMessage } from '../../../protocol/gossip/validate.ts';
import { rowFingerprint } from '../../../protocol/rows/records/table.ts';
import { chance } from '../../../sim/faults/draws.ts';
import { hostIdOf } from '../../../sim/machine/crypto.ts';
import { pick } from '../../../sim/run/event.ts';
import { messages } from '../../unit/wire-fixtures/specimens.ts';
import { examine, openHost, pass, post } from '../host.ts';
import { donorsOf, mutate, mutateBytes } from '../mutate.ts';
import { PEERS, SAMPLE } from '../sample.ts';
import { refused, type Surface } from '../surface.ts';

const LIMITS = { maxMessageBytes: 1_000_000, maxBodyBytes: 65_536 };
const SENDERS = PEERS.map(hostIdOf);

const prints = SAMPLE.stored.rows.slice(0, 3).map(rowFingerprint);
const VALID: Message[] = [
  ...messages(),
  { type: 'rows', how: 'flood', rows: SAMPLE.rows.slice(-2) },
  { type: 'want', prints },
  { type: 'held', buckets: [{ bucket: 0, prints }] },
];
const SAMPLES = VALID.map(encodeMessage).map((bytes) => ({ bytes, parts: decode(bytes) }));
const DONORS = donorsOf(SAMPLES.map(({ parts }) => parts));

export const surface: Surface = {
  round: 1_000,
  make(random) {
    const { bytes, parts } = pick(random, SAMPLES);
    return chance(random, 0.4) ? mutateBytes(random, bytes) : encode(mutate(random, parts, DONORS));
  },
  open() {
    const host = openHost();
    return {
      give(input) {
        const decoded = decodeMessage(input, LIMITS);
        if ('error' in decoded) return refused(decoded.error);
        if ('ignored' in decoded) return false;
        post(host, { kind: 'message', from: SENDERS[input.length % SENDERS.length]!, ...decoded });
        pass(host, 10);
        return true;
      },
      finish: () => examine(host),
    };
  },
};
