/** The child's side of a channel: a program of ours that carries bulk data for its agent. */
import { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { firstLineOf } from '../../base/system/error-text.ts';
import { type BulkChildInit, PEER_SOCKET_FD } from './process.ts';
import { createRpcEndpoint, type RpcMessage, type RpcProxy } from './remote.ts';
import { upgradeToTls } from './tls.ts';

/**
 * Serves the methods that `make` returns to the agent. `link` leads to the other child. Its end proves
 * nothing, since a killed peer looks the same. The process exits when the channel or the agent ends
 * (rule B2).
 */
export function runAsBulkChild<Agent>(make: (link: Duplex, agent: RpcProxy<Agent>) => object): void {
  const methods = Promise.withResolvers<object>();
  const send = (message: RpcMessage): void => void process.send?.(message, () => undefined);
  const calls = createRpcEndpoint<Agent>(send, methods.promise);
  for (const event of ['disconnect', 'SIGTERM', 'SIGINT']) process.on(event, () => process.exit());
  if (!process.connected) process.exit();
  process.on('uncaughtException', fail);
  process.on('message', (message: RpcMessage | BulkChildInit) => {
    if ('id' in message) return calls.receive(message);
    linkOf(message)
      .then((link) => methods.resolve(make(link, calls.remote)))
      .catch(fail);
  });
}

async function linkOf({ secret }: BulkChildInit): Promise<Duplex> {
  // Readers and writers of the link learn of its errors by themselves.
  const socket = new Socket({ fd: PEER_SOCKET_FD, allowHalfOpen: true }).on('error', () => undefined);
  return secret ? upgradeToTls(socket, secret) : socket;
}

/** The agent reports the last line of standard error as the reason. */
function fail(error: unknown): void {
  process.stderr.write(`${firstLineOf(error)}\n`, () => process.exit(1));
}
