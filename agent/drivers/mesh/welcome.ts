/** Runs the handshake on every new connection and checks the peer's certificate. */

import type { Connection, Stream } from '@libp2p/interface';
import { type Budget, spend } from '../../../protocol/base/budget.ts';
import type { HostId, MeshId } from '../../../protocol/base/identity.ts';
import {
  type Certificate,
  decodeChain,
  encodeChain,
  sameBytes,
  verifyChain,
} from '../../../protocol/rows/trust/certificate.ts';
import type { Crypto } from '../../../protocol/rows/trust/crypto.ts';
import { createCallStream } from './frame-stream.ts';
import { GREETING_PROTOCOL, type Greeting, greetAsDialer, greetAsListener, type Judge } from './greeting.ts';
import { handshakeMs } from './limits.ts';
import { type Guest, guestOf, type LinkTable, rejectGuest, settleGuest, wantsConnection } from './links.ts';

/** Decides about hosts whose certificates are valid. */
export interface Admitter {
  admit(
    host: HostId,
    chain: Certificate[],
    admissions: readonly Uint8Array[],
  ): { refused: string } | { admission?: Uint8Array };
  /** the admissions that this host shows */
  readonly admissions: readonly Uint8Array[];
  keep(admission: Uint8Array): void;
}

export interface Welcoming {
  table: LinkTable;
  ownHost: HostId;
  mesh: MeshId;
  chain: Certificate[];
  crypto: Pick<Crypto, 'verify' | 'hash'>;
  /** absent: every valid certificate is enough */
  admitter: Admitter | undefined;
  /** true: this host has flooded us and is refused for a while */
  shunned: (host: HostId) => boolean;
  /** Unix ms */
  wall: () => number;
  log: (line: string) => void;
  /** limits the lines in the log */
  budgets: Map<string, Budget>;
}

/** Log lines about refused peers, so that a non-member that keeps trying does not fill the disk. */
const REPORTS = { perSecond: 0.1, atOnce: 10 };
/** Bytes that a peer may send before it is admitted: a certificate chain and a short message. */
const GREETING_BYTES = 96 * 1024;

/** Handles a new connection. The dialler starts the handshake; the listener closes the connection if none comes in time. */
export function welcome(welcoming: Welcoming, connection: Connection): void {
  const guest = guestOf(welcoming.table, connection);
  if (connection.direction === 'inbound') return;
  const signal = AbortSignal.timeout(handshakeMs(welcoming.table.lives, connection));
  const run = async (): Promise<void> => {
    const stream = await connection.newStream([GREETING_PROTOCOL], { signal });
    await greet(welcoming, guest, stream, greetAsDialer);
  };
  run().catch((error) => refuse(welcoming, guest, error));
}

/** Handles the protocol of the handshake. */
export function answerGreeting(welcoming: Welcoming, stream: Stream, connection: Connection): void {
  const guest = guestOf(welcoming.table, connection);
  greet(welcoming, guest, stream, greetAsListener).catch((error) => refuse(welcoming, guest, error));
}

async function greet(
  welcoming: Welcoming,
  guest: Guest,
  raw: Stream,
  role: typeof greetAsDialer,
): Promise<void> {
  if (guest.greeting) throw new Error('it began a second handshake');
  guest.greeting = true;
  const stream = createCallStream(raw, { maxFrameBytes: GREETING_BYTES });
  const greeting: Greeting = {
    ownHost: welcoming.ownHost,
    ownChain: encodeChain(welcoming.chain),
    ownAdmissions: welcoming.admitter?.admissions ?? [],
    keep: (admission) => welcoming.admitter?.keep(admission),
    judge: (...shown) => judge(welcoming, guest, ...shown),
    choose: (host) => wantsConnection(welcoming.table, host),
  };
  try {
    settleGuest(welcoming.table, guest, await role(stream, greeting));
  } finally {
    await stream.end();
  }
}

function judge(
  welcoming: Welcoming,
  guest: Guest,
  ...[encoded, admissions]: Parameters<Judge>
): ReturnType<Judge> {
  const publicKey = guest.connection.remotePeer.publicKey?.raw;
  if (!publicKey) return { refused: 'its connection has no key' };
  try {
    guest.chain = decodeChain(encoded);
  } catch (error) {
    return { refused: error instanceof Error ? error.message : 'its certificate cannot be read' };
  }
  const verdict = verifyChain(
    guest.chain,
    welcoming.mesh,
    welcoming.crypto,
    judgedAt(welcoming, guest.chain),
  );
  if (!verdict.ok) return { refused: verdict.why };
  if (!verdict.dh)
    return { refused: 'it presented an invite instead of a certificate: join with the invite first' };
  if (!sameBytes(verdict.subject, publicKey)) return { refused: 'its certificate belongs to another key' };
  if (welcoming.shunned(verdict.host)) return { refused: 'it sent this host too many messages a moment ago' };
  const answer = welcoming.admitter?.admit(verdict.host, guest.chain, admissions) ?? {};
  return 'refused' in answer ? answer : { host: verdict.host, ...answer };
}

/**
 * Returns the time for checking certificates: this host's clock, unless a certificate is from the future. A machine
 * without a clock battery starts in 1970, and a peer may have joined while the clocks were ahead (rule R20).
 */
const judgedAt = (welcoming: Welcoming, chain: Certificate[]): number =>
  Math.max(welcoming.wall(), welcoming.chain[0]?.notBefore ?? 0, chain[0]?.notBefore ?? 0);

function refuse(welcoming: Welcoming, guest: Guest, error: unknown): void {
  const why = error instanceof Error ? error : new Error(String(error));
  if (spend(welcoming.budgets, 'reports', 1, performance.now(), REPORTS))
    welcoming.log(`refused a connection from ${guest.connection.remoteAddr.toString()}: ${why.message}`);
  rejectGuest(guest, why);
  // Close the connection instead of resetting it, so that the peer still gets the reason.
  guest.connection.close().catch(() => guest.connection.abort(why));
}
