/**
 * The calls `proxy` and `entry`: the status of another host's proxy, and that host's test of published ports and
 * domains.
 */
import { flag, list, nullable, object, optional, text } from '../../../protocol/base/wire/shape.ts';
import { begin, type Peer, receive, reply } from '../../between/calls/opening.ts';
import type { CallStream } from '../../drivers/mesh/mesh.ts';
import type { ProxyStatus } from './proxy/proxy.ts';

const MAX_FAULTS = 200;
const status = object({
  fault: nullable(text()),
  thumbprint: nullable(text()),
  tokens: optional(list(text(), 20_000)),
  cannotStart: optional(flag),
  image: optional(text()),
  sites: list(object({ name: text(), isServed: flag, serial: optional(text()) }), 20_000),
});
const faults = list(text(), MAX_FAULTS);

async function ask(stream: CallStream, call: string, peer: Peer): Promise<unknown> {
  await begin(stream, call, {}, peer);
  return receive(stream);
}

export const serveProxy = (own: ProxyStatus, stream: CallStream): Promise<void> => reply(stream, own);

export const remoteProxy = async (stream: CallStream, peer: Peer): Promise<ProxyStatus> =>
  status(await ask(stream, 'proxy', peer), 'proxy');

/** This host takes the targets from its own rows, so a caller cannot make it probe other addresses. */
export async function serveEntry(check: () => Promise<string[]>, stream: CallStream): Promise<void> {
  await reply(stream, (await check()).slice(0, MAX_FAULTS));
}

export const remoteEntry = async (stream: CallStream, peer: Peer): Promise<string[]> =>
  faults(await ask(stream, 'entry', peer), 'entry');
