/**
 * The calls `proxy` and `entry`: the status of another host's proxy, and that host's test of published ports
 * and domains.
 */
import { flag, list, nullable, object, optional, text } from '../../../protocol/base/wire/shape.ts';
import { beginCall, type CalledHost, receiveMessage, replyToCall } from '../../between/calls/opening.ts';
import type { CallStream } from '../../drivers/mesh/mesh.ts';
import type { ProxyStatus } from './proxy/proxy.ts';

const MAX_FAULTS = 200;
const status = object({
  fault: nullable(text()),
  thumbprint: nullable(text()),
  tokens: list(text(), 20_000),
  cannotStart: flag,
  image: optional(text()),
  sites: list(object({ name: text(), isServed: flag, serial: optional(text()) }), 20_000),
});
const faults = list(text(), MAX_FAULTS);

async function ask(stream: CallStream, call: string, peer: CalledHost): Promise<unknown> {
  await beginCall(stream, call, {}, peer);
  return receiveMessage(stream);
}

export const serveProxyStatus = (own: ProxyStatus, stream: CallStream): Promise<void> =>
  replyToCall(stream, own);

export const remoteProxyStatus = async (stream: CallStream, peer: CalledHost): Promise<ProxyStatus> =>
  status(await ask(stream, 'proxy', peer), 'proxy');

/** This host takes the targets from its own rows, so a caller cannot make it probe other addresses. */
export async function serveIngressCheck(check: () => Promise<string[]>, stream: CallStream): Promise<void> {
  await replyToCall(stream, (await check()).slice(0, MAX_FAULTS));
}

export const remoteIngressCheck = async (stream: CallStream, peer: CalledHost): Promise<string[]> =>
  faults(await ask(stream, 'entry', peer), 'entry');
