/**
 * The handshake, on the first stream of every connection (rule T1): both hosts show their certificate chain,
 * and the host with the lower id decides whether to use this connection. So two hosts that dial each other at
 * once agree on one connection, and a host that restarts replaces its old connection.
 */

import { escapeBreaks } from '../../../protocol/base/text/line-breaks.ts';
import { decode, encode } from '../../../protocol/base/wire/codec.ts';
import { bytes, integer, list, object, oneOf, optional, text } from '../../../protocol/base/wire/shape.ts';
import { ADMISSION_BYTES, MAX_ADMISSIONS } from '../../../protocol/control/invites/admission.ts';
import { RELEASE_LEVEL } from '../../../protocol/membership/verdict/level.ts';
import type { CallStream } from './frame-stream.ts';

export const HANDSHAKE_PROTOCOL = '/shoal/certificate/1';
/** Release 0.8 has this level, and does not send it. */
const LEVEL_IF_UNSAID = 13;

/**
 * Checks the peer's encoded chain. Returns its host id and an admission for it (rule T10), or why it is
 * refused.
 */
export type CheckPeerChain = (
  chain: Uint8Array,
  admissions: readonly Uint8Array[],
  level: number,
) => Admitted | { refused: string };
type Admitted = { host: string; admission?: Uint8Array };

export interface HandshakeOptions {
  ownHost: string;
  ownChain: Uint8Array;
  ownAdmissions: readonly Uint8Array[];
  /** takes the admission that the peer has given this host */
  keep: (admission: Uint8Array) => void;
  judge: CheckPeerChain;
  /** decides, on the host with the lower id, whether to use this connection */
  choose: (host: string) => boolean;
}

/** The result of a handshake. `spare`: both are members, but another connection between them is in use. */
export type HandshakeResult = { host: string; use: 'use' | 'spare' };

export class HandshakeRefused extends Error {}

interface Note {
  chain?: Uint8Array;
  /** the sender's admissions */
  passes?: readonly Uint8Array[];
  /** an admission for the receiver */
  pass?: Uint8Array;
  /** the level of the sender's release */
  level?: number;
  refused?: string;
  step?: 'ok' | 'use' | 'spare';
}

/** Runs the handshake as the dialling side. Throws if either side refuses the other. */
export async function handshakeAsDialer(
  stream: CallStream,
  greeting: HandshakeOptions,
): Promise<HandshakeResult> {
  await say(stream, introduction(greeting));
  const { host, admission } = await judged(stream, greeting);
  await say(stream, { step: 'ok', pass: admission });
  return decide(stream, greeting, host);
}

export async function handshakeAsListener(
  stream: CallStream,
  greeting: HandshakeOptions,
): Promise<HandshakeResult> {
  const { host, admission } = await judged(stream, greeting);
  await say(stream, { ...introduction(greeting), pass: admission });
  const answer = await hear(stream);
  if (answer.pass) greeting.keep(answer.pass);
  return decide(stream, greeting, host);
}

const introduction = ({ ownChain, ownAdmissions }: HandshakeOptions): Note => ({
  chain: ownChain,
  passes: ownAdmissions,
  level: RELEASE_LEVEL,
});

async function judged(stream: CallStream, greeting: HandshakeOptions): Promise<Admitted> {
  const { chain, passes: admissions = [], pass: admission, level = LEVEL_IF_UNSAID } = await hear(stream);
  const verdict = chain
    ? greeting.judge(chain, admissions, level)
    : { refused: 'it presented no certificate' };
  if ('host' in verdict) {
    if (admission) greeting.keep(admission);
    return verdict;
  }
  await say(stream, { refused: verdict.refused });
  throw new HandshakeRefused(`the peer is not a member: ${escapeBreaks(verdict.refused)}`);
}

async function decide(
  stream: CallStream,
  greeting: HandshakeOptions,
  host: string,
): Promise<HandshakeResult> {
  if (greeting.ownHost < host) {
    const use = greeting.choose(host) ? 'use' : 'spare';
    await say(stream, { step: use });
    return { host, use };
  }
  const { step } = await hear(stream);
  if (step !== 'use' && step !== 'spare') throw new Error('the peer did not finish the handshake');
  return { host, use: step };
}

const say = (stream: CallStream, note: Note): Promise<void> => stream.write(encode(note));

const admissionCheck = bytes(ADMISSION_BYTES, ADMISSION_BYTES);
const noteCheck = object({
  passes: optional(list(admissionCheck, MAX_ADMISSIONS)),
  pass: optional(admissionCheck),
  chain: optional(bytes(0, 64 * 1024)),
  level: optional(integer(0, 1_000_000)),
  refused: optional(text(500)),
  step: optional(oneOf('ok', 'use', 'spare')),
});

async function hear(stream: CallStream): Promise<Note> {
  const message = await stream.read();
  if (!message) throw new Error('the peer disconnected during the handshake');
  const note = noteCheck(decode(message), 'greeting');
  if (note.refused !== undefined)
    throw new HandshakeRefused(`the peer refused this host: ${escapeBreaks(note.refused)}`);
  return note;
}
