/** Keeps connections to the ring neighbours, and connects to other hosts on demand. */

import type { Connection, Stream } from '@libp2p/interface';
import type { PeerEndpoint } from '../../../protocol/base/effect.ts';
import type { HostId } from '../../../protocol/base/identity.ts';
import { errorText } from '../../base/system/error-text.ts';
import { backoffMs } from '../../base/waiting.ts';
import { MAX_HANDSHAKE_MS, MIN_HANDSHAKE_MS } from './limits.ts';
import { activeLink, awaitPeerHostId, type LinkTable, type MeshLink, waitForLink } from './links.ts';

export interface Dialler {
  readonly table: LinkTable;
  readonly ownHost: HostId;
  /** opens a connection; the certificate handshake then starts automatically */
  readonly connect: (target: PeerEndpoint, signal: AbortSignal) => Promise<Connection>;
  readonly log: (line: string) => void;
  readonly neighbours: Map<HostId, Neighbour>;
  readonly known: Map<HostId, PeerEndpoint>;
  readonly onDemand: Map<HostId, Promise<MeshLink>>;
  /** members that did not answer, each with the monotonic time until which it is not dialled on demand */
  readonly quietUntil: Map<HostId, number>;
  /** hosts whose last dials have run out of time, each with the number of those dials */
  readonly late: Map<HostId, number>;
  stopped: boolean;
}

interface Neighbour {
  target: PeerEndpoint;
  failures: number;
  dialling: boolean;
  timer?: NodeJS.Timeout;
}

const FIRST_RETRY_MS = 200;
const LAST_RETRY_MS = 5_000;
/** Delay for the host with the higher id, so that two neighbours seldom dial each other at once. */
const POLITENESS_MS = 100;
const ON_DEMAND_PAUSE_MS = 1_000;

export const createDialler = (options: Pick<Dialler, 'table' | 'ownHost' | 'connect' | 'log'>): Dialler => ({
  ...options,
  neighbours: new Map(),
  known: new Map(),
  onDemand: new Map(),
  quietUntil: new Map(),
  late: new Map(),
  stopped: false,
});

export const isNeighbour = (dialler: Dialler, host: HostId): boolean => dialler.neighbours.has(host);

export function setNeighbours(
  dialler: Dialler,
  targets: readonly PeerEndpoint[],
): { added: HostId[]; removed: HostId[] } {
  const wanted = new Map(targets.filter(({ host }) => host !== dialler.ownHost).map((t) => [t.host, t]));
  const removed = [...dialler.neighbours.keys()].filter((host) => !wanted.has(host));
  for (const host of removed) {
    clearTimeout(dialler.neighbours.get(host)?.timer);
    dialler.neighbours.delete(host);
  }
  const added: HostId[] = [];
  for (const [host, target] of wanted) {
    const known = dialler.neighbours.get(host);
    if (known) {
      retarget(dialler, known, target);
      continue;
    }
    added.push(host);
    dialler.neighbours.set(host, { target, failures: 0, dialling: false });
    schedule(dialler, host, dialler.ownHost < host ? 0 : POLITENESS_MS);
  }
  return { added, removed };
}

export function setKnownHosts(dialler: Dialler, targets: readonly PeerEndpoint[]): void {
  dialler.known.clear();
  for (const target of targets) dialler.known.set(target.host, target);
}

/** Dials a neighbour again after its link has ended, soon at first. */
export function redialNeighbour(dialler: Dialler, host: HostId): void {
  const neighbour = dialler.neighbours.get(host);
  if (!neighbour) return;
  neighbour.failures = 0;
  schedule(dialler, host, Math.random() * FIRST_RETRY_MS + (dialler.ownHost < host ? 0 : POLITENESS_MS));
}

/**
 * Returns the current link or opens a new link. Rejects with one line when the host is unknown or does not
 * answer.
 */
function linkTo(dialler: Dialler, host: HostId): Promise<MeshLink> {
  const current = activeLink(dialler.table, host);
  if (current) return Promise.resolve(current);
  const under = dialler.onDemand.get(host);
  if (under) return under;
  const opening = openLink(dialler, host).finally(() => dialler.onDemand.delete(host));
  dialler.onDemand.set(host, opening);
  return opening;
}

/**
 * Opens a stream to a host, and tries once more if the link ends or is replaced meanwhile. A connection that
 * the peer has just closed may still look open here, so it is aborted first.
 */
export async function openStreamTo(
  dialler: Dialler,
  host: HostId,
  protocol: string,
  signal: AbortSignal,
): Promise<{ link: MeshLink; stream: Stream }> {
  const link = await linkTo(dialler, host);
  try {
    return { link, stream: await link.connection.newStream([protocol], { signal }) };
  } catch (error) {
    const closing = error instanceof Error && CLOSED_ERRORS.has(error.name);
    if (closing) link.connection.abort(error);
    if (signal.aborted || activeLink(dialler.table, host) === link) throw error;
    const fresh = await linkTo(dialler, host);
    return { link: fresh, stream: await fresh.connection.newStream([protocol], { signal }) };
  }
}

const CLOSED_ERRORS = new Set(['ConnectionClosedError', 'MuxerClosedError']);

export function stopDialling(dialler: Dialler): void {
  dialler.stopped = true;
  for (const { timer } of dialler.neighbours.values()) clearTimeout(timer);
}

/** Dials a neighbour with a new address at once. */
function retarget(dialler: Dialler, neighbour: Neighbour, target: PeerEndpoint): void {
  const moved = neighbour.target.address !== target.address || neighbour.target.port !== target.port;
  neighbour.target = target;
  if (!moved || activeLink(dialler.table, target.host)) return;
  neighbour.failures = 0;
  schedule(dialler, target.host, 0);
}

function schedule(dialler: Dialler, host: HostId, delayMs: number): void {
  const neighbour = dialler.neighbours.get(host);
  if (!neighbour || dialler.stopped) return;
  clearTimeout(neighbour.timer);
  neighbour.timer = setTimeout(() => void attempt(dialler, host, neighbour), delayMs);
}

async function attempt(dialler: Dialler, host: HostId, neighbour: Neighbour): Promise<void> {
  if (neighbour.dialling || activeLink(dialler.table, host)) return;
  neighbour.dialling = true;
  try {
    await dialAndWait(dialler, neighbour.target);
    neighbour.failures = 0;
  } catch (error) {
    neighbour.failures += 1;
    if (neighbour.failures === 1) dialler.log(`host ${host} does not answer: ${errorText(error)}`);
  } finally {
    neighbour.dialling = false;
  }
  const lost = dialler.neighbours.get(host) === neighbour && !activeLink(dialler.table, host);
  if (lost) schedule(dialler, host, retryDelay(neighbour.failures));
}

/**
 * Returns the backoff before the next attempt, with jitter so that not all neighbours of a returning host
 * dial at once.
 */
const retryDelay = (failures: number): number =>
  backoffMs(FIRST_RETRY_MS, LAST_RETRY_MS, failures - 1) * (0.5 + Math.random() / 2);

async function openLink(dialler: Dialler, host: HostId): Promise<MeshLink> {
  const target = dialler.neighbours.get(host)?.target ?? dialler.known.get(host);
  if (!target) throw new Error(`host ${host} is not known to this host`);
  if (performance.now() < (dialler.quietUntil.get(host) ?? 0))
    throw new Error('it did not answer a moment ago');
  try {
    const link = await dialAndWait(dialler, target);
    dialler.quietUntil.delete(host);
    return link;
  } catch (error) {
    dialler.quietUntil.set(host, performance.now() + ON_DEMAND_PAUSE_MS);
    if (target.address === '') throw new Error('it is behind NAT, and has not connected to this host');
    const where = `${target.address}:${target.port}`;
    const why = errorText(error);
    // Callers put the host's name in front of this text.
    throw new Error(`it does not answer${why.includes(where) ? '' : ` at ${where}`}: ${why}`);
  }
}

/**
 * Dials and waits for a link. The peer may reach us first while our dial hangs: the first link counts. For a
 * host that is alive, the timeout doubles after each dial that has timed out.
 */
async function dialAndWait({ table, connect, late }: Dialler, target: PeerEndpoint): Promise<MeshLink> {
  const lateDials = table.lives(target.address) ? (late.get(target.host) ?? 0) : 0;
  const signal = AbortSignal.timeout(backoffMs(MIN_HANDSHAKE_MS, MAX_HANDSHAKE_MS, lateDials));
  const waiting = waitForLink(table, target.host, signal);
  if (target.address === '') return waiting;
  const dialled = connect(target, signal)
    .then((connection) => awaitPeerHostId(table, connection))
    .then(() => waiting);
  try {
    const link = await Promise.race([waiting, dialled]);
    late.delete(target.host);
    return link;
  } catch (error) {
    if (signal.aborted) late.set(target.host, lateDials + 1);
    throw error;
  }
}
