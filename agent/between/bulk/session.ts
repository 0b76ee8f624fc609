/**
 * Sessions whose payload goes over a separate connection between two child processes, the carriers. Refusals,
 * errors and the exit code stay on the call. Without such a connection, the payload goes over the call too.
 */
import type { Socket } from 'node:net';
import { flag, object, optional } from '../../../protocol/base/wire/shape.ts';
import type { ExecSession } from '../../drivers/engine/engine.ts';
import type { CallStream } from '../../drivers/mesh/mesh.ts';
import { serveExecSession, sessionOverStream } from '../calls/exec.ts';
import { acceptCall, awaitAccepted, beginCall, type CalledHost } from '../calls/opening.ts';
import { type DirectConnection, openDirectConnection } from './direct.ts';
import type { BulkLinkMethods } from './payload.ts';
import { type BulkChild, startBulkChild } from './process.ts';

/**
 * A carrier takes about 60 MB, and a hundred hosts may ask for one image at once. Further sessions go over
 * their calls.
 */
const MAX_CARRIERS = 4;
const ENDED = 'the connection broke';

/** The calls of this agent that may have a carrier. */
const places = new Set<CallStream>();

function takePlace(stream: CallStream): boolean {
  for (const other of places) if (other.closed.aborted) places.delete(other);
  if (places.size < MAX_CARRIERS) places.add(stream);
  return places.has(stream);
}

function whenClosed({ closed }: CallStream, act: () => void): void {
  if (closed.aborted) act();
  else closed.addEventListener('abort', act, { once: true });
}

/** The carrier of the host that was called. It ends with the call. */
export interface BulkCarrier<T> extends BulkChild<T> {
  /** sets the methods that the carrier may call */
  offer(methods: object): void;
}

const wish = object({ bulk: optional(flag) });

/**
 * Like `serveExecSession`. `start` gets a carrier that runs `program`, or null if the payload goes over the
 * call.
 */
export async function serveBulkSession<T>(
  request: unknown,
  stream: CallStream,
  program: URL,
  start: (carrier: BulkCarrier<T> | null) => Promise<ExecSession>,
): Promise<void> {
  const isAgreed = wish(request, 'request').bulk && takePlace(stream);
  if (isAgreed) await acceptCall(stream, { bulk: true });
  const direct = isAgreed && (await openDirectConnection(stream));
  if (!direct) {
    places.delete(stream);
    return serveExecSession(() => start(null), stream);
  }
  const methods = Promise.withResolvers<object>();
  const child = startBulkChild<T & BulkLinkMethods>(program, methods.promise, direct);
  whenClosed(stream, () => child.end(ENDED));
  await serveExecSession(() => start({ ...child, offer: methods.resolve }), stream);
  // After a failure the other carrier still waits for the rest of the payload.
  child.remote.endLink().catch(() => undefined);
}

/** Starts the caller's carrier, which the caller must end. It loses its link when the call ends. */
export type StartBulkCarrier = <T>(program: URL, agent: object, client?: Socket) => BulkChild<T>;

/** Like `remoteExecSession`. `startCarrier` is null if the payload goes over the call. */
export async function remoteBulkSession(
  stream: CallStream,
  call: string,
  request: object,
  peer: CalledHost,
): Promise<{ session: ExecSession; startCarrier: StartBulkCarrier | null }> {
  const { bulk } = await beginCall(stream, call, { ...request, bulk: takePlace(stream) }, peer);
  const direct = bulk ? await openDirectConnection(stream) : null;
  if (direct) whenClosed(stream, () => direct.socket.destroy());
  else places.delete(stream);
  if (bulk) await awaitAccepted(stream, call, peer);
  return { session: sessionOverStream(stream, peer), startCarrier: direct && starterOf(stream, direct) };
}

const starterOf =
  (stream: CallStream, direct: DirectConnection): StartBulkCarrier =>
  <T>(program: URL, agent: object, client?: Socket) => {
    if (stream.closed.aborted) throw new Error(ENDED);
    const child = startBulkChild<T & BulkLinkMethods>(program, agent, { ...direct, client });
    whenClosed(stream, () => void child.remote.breakLink().catch(() => undefined));
    return child;
  };
