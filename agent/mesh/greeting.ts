/**
 * The handshake, on the first stream of every connection (rule T1): both hosts show their certificate chain, and the
 * host with the lower id decides whether to use this connection. So two hosts that dial each other at once agree on one
 * connection, and a host that restarts replaces its old connection.
 */
import { decode, encode } from '../../protocol/wire/codec.ts';
import { bytes, object, oneOf, optional, text } from '../../protocol/wire/shape.ts';
import type { CallStream } from './frame-stream.ts';

export const GREETING_PROTOCOL = '/shoal/certificate/1';

/** Checks the peer's encoded chain. Returns its host id, or why it is refused. */
export type Judge = (chain: Uint8Array) => { host: string } | { refused: string };

export interface Greeting {
  ownHost: string;
  ownChain: Uint8Array;
  judge: Judge;
  /** decides, on the host with the lower id, whether to use this connection */
  choose: (host: string) => boolean;
}

/** The result of a handshake. `spare`: both are members, but another connection between them is in use. */
export type Outcome = { host: string; use: 'use' | 'spare' };

type Note = { chain?: Uint8Array; refused?: string; step?: 'ok' | 'use' | 'spare' };

/** Runs the handshake as the dialling side. Throws if either side refuses the other. */
export async function greetAsDialer(stream: CallStream, greeting: Greeting): Promise<Outcome> {
  await say(stream, { chain: greeting.ownChain });
  const peer = await judged(stream, greeting);
  await say(stream, { step: 'ok' });
  return decide(stream, greeting, peer);
}

export async function greetAsListener(stream: CallStream, greeting: Greeting): Promise<Outcome> {
  const peer = await judged(stream, greeting);
  await say(stream, { chain: greeting.ownChain });
  await hear(stream);
  return decide(stream, greeting, peer);
}

async function judged(stream: CallStream, greeting: Greeting): Promise<string> {
  const { chain } = await hear(stream);
  const verdict = chain ? greeting.judge(chain) : { refused: 'it showed no certificate' };
  if ('host' in verdict) return verdict.host;
  await say(stream, { refused: verdict.refused });
  throw new Error(`the peer is not a member: ${verdict.refused}`);
}

async function decide(stream: CallStream, greeting: Greeting, host: string): Promise<Outcome> {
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

const noteCheck = object({
  chain: optional(bytes(0, 64 * 1024)),
  refused: optional(text(500)),
  step: optional(oneOf('ok', 'use', 'spare')),
});

async function hear(stream: CallStream): Promise<Note> {
  const message = await stream.read();
  if (!message) throw new Error('the peer disconnected during the handshake');
  const note = noteCheck(decode(message), 'greeting');
  if (note.refused !== undefined) throw new Error(`the peer refused this host: ${note.refused}`);
  return note;
}
