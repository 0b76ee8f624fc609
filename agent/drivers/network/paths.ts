/**
 * Finds hosts whose containers cannot be reached: a firewall may let agents pass but not the tunnel. It
 * connects to each host's agent at its address on the overlay network, where a refusal counts as an answer
 * too. A packet of full size then shows a wrong MTU.
 */

import { connect } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { addressInBlock, type IpBlock } from '../../../protocol/base/addresses/range.ts';
import type { OverlayPeer } from '../../../protocol/network/overlay/plan.ts';
import { probeTcp } from '../mesh/probe.ts';
import { loadTcpInfoBinding, tcpInfo } from '../mesh/tcp-info.ts';

/** The time for an answer, and the pauses after a success and while the path is lost. */
const WITHIN_SITE = { answerMs: 2_000, reachedMs: 60_000, lostMs: 5_000 };
/** A line between sites may be full, and it breaks and heals more often. */
const BETWEEN_SITES = { answerMs: 5_000, reachedMs: 15_000, lostMs: 1_000 };
/** Delay of the first check, since a new host is still setting up its end of the tunnel. */
const FIRST_MS = 1_000;
const AGAIN_MS = 1_000;
/** Failures before a host counts as lost: one packet may be lost, or the host may be about to fail. */
const MISSES = 2;
/**
 * Further failures, each while the host's agent has its port open, before a cause is named. That host may
 * just have booted.
 */
const MISSES_TO_BLAME = 8;
/** Checks in a row that lose only the large packet, before that counts as more than chance. */
const MISSES_OF_LARGE = 3;

/**
 * A change of a path. `silent`: the cause is not known yet. `routed`: this host already had another route
 * there, which stays. `narrow`: only small packets pass.
 */
export type OverlayPathStatus = 'reached' | 'silent' | 'blocked' | 'routed' | 'narrow';

export interface OverlayPathWatch {
  /** sets the hosts to watch; new ones count as reached until a check fails */
  follow(peers: readonly OverlayPeer[], routed: readonly OverlayPeer[]): void;
  /** blocks of hosts whose containers cannot be reached, sorted */
  lost(): IpBlock[];
  /** blocks of hosts to which large packets are lost, sorted */
  narrow(): IpBlock[];
  close(): void;
}

/** Starts watching. `changed` is called for every path that is lost or works again. */
export function watchOverlayPaths(
  changed: (peer: OverlayPeer, news: OverlayPathStatus) => void,
): OverlayPathWatch {
  const watched = new Map<string, AbortController>();
  const lost = new Map<string, IpBlock>();
  const narrow = new Map<string, IpBlock>();
  const end = (key: string): void => {
    watched.get(key)?.abort();
    watched.delete(key);
    lost.delete(key);
    narrow.delete(key);
  };

  const lose = (key: string, peer: OverlayPeer, news: OverlayPathStatus): void => {
    lost.set(key, peer.block);
    changed(peer, news);
  };

  const watch = async (key: string, peer: OverlayPeer, signal: AbortSignal): Promise<void> => {
    const pause = (ms: number) => sleep(ms, undefined, { signal, ref: false });
    const { answerMs, reachedMs, lostMs } = peer.way ? BETWEEN_SITES : WITHIN_SITE;
    await pause(FIRST_MS);
    for (let misses = 0, blamed = 0, largeMisses = 0; ;) {
      const outcome = await probePathMtu({ ...peer, address: addressInBlock(peer.block, 1) }, answerMs);
      if (signal.aborted) return;
      misses = outcome === 'silent' ? misses + 1 : 0;
      largeMisses = outcome === 'narrow' ? largeMisses + 1 : 0;
      if (outcome === 'reached' && narrow.delete(key)) changed(peer, 'reached');
      if (largeMisses === MISSES_OF_LARGE) {
        narrow.set(key, peer.block);
        changed(peer, 'narrow');
      }
      if (misses === 0 && lost.delete(key)) changed(peer, 'reached');
      if (misses === MISSES) lose(key, peer, 'silent');
      const isUp = misses > MISSES && (await probeTcp(peer.address, peer.port, answerMs)) === 'open';
      blamed = isUp ? blamed + 1 : 0;
      if (blamed === MISSES_TO_BLAME && !signal.aborted) changed(peer, 'blocked');
      const isSure = misses >= MISSES || largeMisses >= MISSES_OF_LARGE;
      await pause(outcome === 'reached' ? reachedMs : isSure ? lostMs : AGAIN_MS);
    }
  };

  return {
    follow: (peers, routed) => {
      const wanted = new Map([...peers, ...routed].map((peer) => [JSON.stringify(peer), peer]));
      for (const key of watched.keys()) if (!wanted.has(key)) end(key);
      for (const [key, peer] of wanted) {
        if (watched.has(key)) continue;
        const over = new AbortController();
        watched.set(key, over);
        if (routed.includes(peer)) lose(key, peer, 'routed');
        // The watch ends only by its signal.
        else void watch(key, peer, over.signal).catch(() => undefined);
      }
    },
    lost: () => [...lost.values()].sort((a, b) => a - b),
    narrow: () => [...narrow.values()].sort((a, b) => a - b),
    close: () => {
      for (const key of [...watched.keys()]) end(key);
    },
  };
}

/** `narrow`: the connection opened, but the packet was not acknowledged. A refusal counts as `reached`. */
type MtuProbeResult = 'reached' | 'narrow' | 'silent';

/** An agent closes a connection at once if it begins with these bytes. */
const FILLER = 0xff;

/** Checks whether a packet of full size reaches the port of another agent (rule V31). */
export async function probePathMtu(
  { address, port, mtu }: { address: string; port: number; mtu: number },
  timeoutMs: number,
): Promise<MtuProbeResult> {
  await loadTcpInfoBinding();
  const { promise, resolve } = Promise.withResolvers<MtuProbeResult>();
  const socket = connect({ host: address, port }).resume();
  let isOpen = false;
  const judge = (): void => {
    const info = tcpInfo(socket);
    if (isOpen) resolve(info?.isRepeating && info.ackedBytes <= 1 ? 'narrow' : 'reached');
    else resolve('silent');
  };
  // On a busy host the answer may wait unread when the timer fires.
  const timer = setTimeout(() => setImmediate(judge), timeoutMs);
  socket.once('connect', () => {
    isOpen = true;
    timer.refresh();
    socket.write(Buffer.alloc(mtu, FILLER));
  });
  socket.once('end', judge);
  socket.on('error', ({ code }: NodeJS.ErrnoException) =>
    resolve(isOpen || code === 'ECONNREFUSED' || code === 'ECONNRESET' ? 'reached' : 'silent'),
  );
  return promise.finally(() => {
    clearTimeout(timer);
    socket.destroy();
  });
}
