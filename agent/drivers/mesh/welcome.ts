/** Runs the handshake on every new connection and checks the peer's certificate. */

import type { Connection, Stream } from '@libp2p/interface';
import { type TokenBucket, takeTokens } from '../../../protocol/base/budget.ts';
import type { HostId, MeshId, SocketAddress } from '../../../protocol/base/identity.ts';
import { sameBytes } from '../../../protocol/base/wire/same.ts';
import {
  decodeChain,
  encodeChain,
  type MeshCertificate,
  verifyChain,
} from '../../../protocol/rows/trust/certificate.ts';
import type { Crypto } from '../../../protocol/rows/trust/crypto.ts';
import { remoteAddress } from './address.ts';
import { createCallStream } from './frame-stream.ts';
import {
  type CheckPeerChain,
  HANDSHAKE_PROTOCOL,
  type HandshakeOptions,
  handshakeAsDialer,
  handshakeAsListener,
} from './handshake.ts';
import { handshakeTimeoutMs } from './limits.ts';
import {
  completeHandshake,
  failHandshake,
  type LinkTable,
  shouldReplaceLink,
  type TrackedConnection,
  trackConnection,
} from './links.ts';

/** Decides about hosts whose certificates are valid. */
export interface AdmissionPolicy {
  admit(
    host: HostId,
    chain: MeshCertificate[],
    admissions: readonly Uint8Array[],
    level: number,
    /** the address that this host has dialled; absent: the peer has connected */
    dialled?: SocketAddress,
  ): { refused: string } | { admission?: Uint8Array };
  /** the admissions that this host shows */
  readonly admissions: readonly Uint8Array[];
  keep(admission: Uint8Array): void;
}

export interface HandshakeContext {
  table: LinkTable;
  ownHost: HostId;
  mesh: MeshId;
  chain: MeshCertificate[];
  crypto: Pick<Crypto, 'verify' | 'hash'>;
  /** absent: every valid certificate is enough */
  admitter: AdmissionPolicy | undefined;
  /** true: this host has flooded us and is refused for a while */
  shunned: (host: HostId) => boolean;
  /** Unix ms */
  wall: () => number;
  log: (line: string) => void;
  /** limits the lines in the log */
  budgets: Map<string, TokenBucket>;
}

/** Log lines about refused peers, so that a non-member that keeps trying does not fill the disk. */
const REPORTS = { perSecond: 0.1, atOnce: 10 };
/** Bytes that a peer may send before it is admitted: a certificate chain and a short message. */
const GREETING_BYTES = 96 * 1024;

/**
 * Handles a new connection. The dialler starts the handshake; the listener closes the connection if none
 * comes in time.
 */
export function beginHandshake(welcoming: HandshakeContext, connection: Connection): void {
  const guest = trackConnection(welcoming.table, connection);
  if (connection.direction === 'inbound') return;
  const signal = AbortSignal.timeout(handshakeTimeoutMs(welcoming.table.lives, connection));
  const run = async (): Promise<void> => {
    const stream = await connection.newStream([HANDSHAKE_PROTOCOL], { signal });
    await greet(welcoming, guest, stream, handshakeAsDialer);
  };
  run().catch((error) => refuse(welcoming, guest, error));
}

/** Handles the protocol of the handshake. */
export function answerHandshake(welcoming: HandshakeContext, stream: Stream, connection: Connection): void {
  const guest = trackConnection(welcoming.table, connection);
  greet(welcoming, guest, stream, handshakeAsListener).catch((error) => refuse(welcoming, guest, error));
}

async function greet(
  welcoming: HandshakeContext,
  guest: TrackedConnection,
  raw: Stream,
  role: typeof handshakeAsDialer,
): Promise<void> {
  if (guest.greeting) throw new Error('it began a second handshake');
  guest.greeting = true;
  const stream = createCallStream(raw, { maxFrameBytes: GREETING_BYTES });
  const greeting: HandshakeOptions = {
    ownHost: welcoming.ownHost,
    ownChain: encodeChain(welcoming.chain),
    ownAdmissions: welcoming.admitter?.admissions ?? [],
    keep: (admission) => welcoming.admitter?.keep(admission),
    judge: (...shown) => judge(welcoming, guest, ...shown),
    choose: (host) => shouldReplaceLink(welcoming.table, host),
  };
  try {
    completeHandshake(welcoming.table, guest, await role(stream, greeting));
  } finally {
    await stream.end();
  }
}

function judge(
  welcoming: HandshakeContext,
  guest: TrackedConnection,
  ...[encoded, admissions, level]: Parameters<CheckPeerChain>
): ReturnType<CheckPeerChain> {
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
  const dialled = guest.connection.direction === 'outbound' ? remoteAddress(guest.connection) : undefined;
  const answer = welcoming.admitter?.admit(verdict.host, guest.chain, admissions, level, dialled) ?? {};
  return 'refused' in answer ? answer : { host: verdict.host, ...answer };
}

/**
 * Returns the time for checking certificates: this host's clock, unless a certificate is from the future. A
 * machine without a clock battery starts in 1970, and a peer may have joined while the clocks were ahead
 * (rule R20).
 */
const judgedAt = (welcoming: HandshakeContext, chain: MeshCertificate[]): number =>
  Math.max(welcoming.wall(), welcoming.chain[0]?.notBefore ?? 0, chain[0]?.notBefore ?? 0);

function refuse(welcoming: HandshakeContext, guest: TrackedConnection, error: unknown): void {
  const why = error instanceof Error ? error : new Error(String(error));
  if (takeTokens(welcoming.budgets, 'reports', 1, performance.now(), REPORTS))
    welcoming.log(`refused a connection from ${guest.connection.remoteAddr.toString()}: ${why.message}`);
  failHandshake(guest, why);
  // Close the connection instead of resetting it, so that the peer still gets the reason.
  guest.connection.close().catch(() => guest.connection.abort(why));
}
