/** The calls `proxy` and `entry`: what the proxy of another host serves, and what that host finds when it tries ports and names. */
import { decode, encode } from '../../protocol/wire/codec.ts';
import { flag, list, nullable, object, text } from '../../protocol/wire/shape.ts';
import type { ProxyStatus } from '../domains/proxy/proxy.ts';
import type { CallStream } from '../mesh/mesh.ts';
import { accept, begin, type Peer, refuse } from './opening.ts';

const MOST_FAULTS = 200;
const status = object({
  fault: nullable(text()),
  thumbprint: nullable(text()),
  sites: list(object({ name: text(), isServed: flag }), 20_000),
});
const faults = list(text(), MOST_FAULTS);

async function reply(stream: CallStream, answer: unknown): Promise<void> {
  await accept(stream);
  await stream.write(encode(answer));
  await stream.end();
}

async function ask(stream: CallStream, call: string, peer: Peer): Promise<unknown> {
  await begin(stream, call, {}, peer);
  const bytes = await stream.read();
  if (!bytes) throw new Error('the connection broke');
  return decode(bytes);
}

export const serveProxy = (own: ProxyStatus, stream: CallStream): Promise<void> => reply(stream, own);

export const remoteProxy = async (stream: CallStream, peer: Peer): Promise<ProxyStatus> =>
  status(await ask(stream, 'proxy', peer), 'proxy');

/** The host takes its targets from its own rows, so a caller cannot make it try other addresses. */
export async function serveEntry(
  check: () => Promise<string[]>,
  isOperator: boolean,
  stream: CallStream,
): Promise<void> {
  if (!isOperator)
    return refuse(stream, 'NOT_ALLOWED', 'a host that joined as a worker cannot check other hosts');
  await reply(stream, (await check()).slice(0, MOST_FAULTS));
}

export const remoteEntry = async (stream: CallStream, peer: Peer): Promise<string[]> =>
  faults(await ask(stream, 'entry', peer), 'entry');
