/**
 * The main thread's side of DNS: keeps the zone, sends it to the DNS thread, and replaces that thread when it
 * dies.
 */

import type { HostId } from '../../../protocol/base/identity.ts';
import { patchOfDelta } from '../../../protocol/network/dns/patch.ts';
import {
  applyDelta,
  createMeshZone,
  type MeshZone,
  setLocalSubnets,
  zoneAsDelta,
} from '../../../protocol/network/dns/zone.ts';
import type { ZoneDelta } from '../../../protocol/network/dns/zone-view.ts';
import { everySeconds } from '../../base/system/periodic.ts';
import { backoffMs } from '../../base/waiting.ts';
import { createDnsCounters, createStallMeter, type DnsMetrics, readQueryCounts } from './counters.ts';
import type { DnsAddress, DnsListenFailure, DnsListenResult, DnsWorkerSettings } from './messages.ts';
import { startDnsThread } from './thread.ts';

/**
 * A thread that twice in a row dies within this time of its start is restarted with backoff. Otherwise the
 * restart is immediate.
 */
const YOUNG_MS = 1_000;
const MAX_PAUSE_MS = 1_000;

export interface DnsOptions {
  /** port 0: any free one */
  listen: DnsAddress[];
  domain: string;
  self: HostId;
  /**
   * this host's addresses and subnets (CIDR), whose clients get container addresses: 127.0.0.0/8,
   * 172.17.0.0/16
   */
  localSubnets: string[];
  /** resolvers for names outside the domain; absent: those of the host's resolv.conf; []: forward nothing */
  upstreams?: DnsAddress[];
  /** clients whose questions wait for the first update */
  patient?: string[];
  /** false: use one system call for each datagram */
  batch?: boolean;
  /** gets one line for operators */
  log?: (line: string) => void;
}

export interface Dns {
  /** changes the zone; questions before the first update get SERVFAIL */
  update(delta: ZoneDelta): void;
  setLocalSubnets(subnets: string[]): void;
  /** listens on port 53 of this address too */
  listenAt(address: string): void;
  close(): Promise<void>;
  /** addresses that DNS listens on; their ports stay the same when the thread is replaced */
  bound: DnsAddress[];
  failed: DnsListenFailure[];
  /** counts since the last call, or since the start */
  numbers(): DnsMetrics;
  /** the main thread's copy of the zone, for `explain` */
  readonly zone: MeshZone;
}

/** Resolves once every address is bound or has failed. Rejects only when the thread cannot run at all. */
export async function startDns(options: DnsOptions): Promise<Dns> {
  const {
    listen,
    domain,
    self,
    localSubnets,
    upstreams,
    patient = [],
    batch = true,
    log = () => {},
  } = options;
  const words = createDnsCounters();
  const given = { listen, domain, self, localSubnets, upstreams, patient, batch };
  const settings: DnsWorkerSettings = { ...given, zone: undefined, words };
  const zone = createMeshZone(domain, self, localSubnets);
  let closing = false;
  let youngDeaths = 0;
  const events = { listened: onListened, ended: onEnd };
  let active = startDnsThread(events);

  /** every address that a thread has listened on, or failed to listen on */
  const places: DnsAddress[] = [];
  /**
   * the main thread's stand-in on the ports of a dead thread; resolves to the function that stops the
   * stand-in
   */
  let deputy: Promise<() => void> | null = null;

  function onEnd(cause: string, ageMs: number): void {
    if (closing) return;
    youngDeaths = ageMs < YOUNG_MS ? youngDeaths + 1 : 0;
    log(`the DNS thread died (${cause}) and is being restarted`);
    // Answer from the main thread until the new thread is ready.
    deputy ??= import('./stand-in.ts')
      .then(({ serveDnsOnMainThread: standIn }) => standIn(zone, [...places], settings))
      .catch(() => () => {});
    // If the new thread dies too, this function runs again.
    const pauseMs = youngDeaths <= 1 ? 0 : backoffMs(25, MAX_PAUSE_MS, youngDeaths);
    setTimeout(() => replaceActive().catch(() => {}), pauseMs);
  }
  async function replaceActive(): Promise<void> {
    if (closing) return;
    active = startDnsThread(events);
    settings.listen = [];
    await serve();
    // The new thread is ready: free the ports for it.
    await dismissDeputy();
    dns.bound = [];
    dns.failed = [];
    for (const at of places) active.tell({ kind: 'listen', at });
  }
  async function dismissDeputy(): Promise<void> {
    const end = await deputy;
    deputy = null;
    end?.();
  }
  function onListened({ bound, failed }: DnsListenResult): void {
    for (const { address, port, reason } of failed) log(`DNS cannot listen on ${address}:${port}: ${reason}`);
    dns.bound.push(...bound);
    dns.failed.push(...failed);
    for (const { address, port } of [...bound, ...failed])
      if (!places.some((at) => at.address === address && at.port === port)) places.push({ address, port });
  }
  const serve = (): Promise<void> =>
    active.serve({ ...settings, zone: zone.loaded ? zoneAsDelta(zone) : undefined });

  const staleness = createStallMeter();
  const stopNoting = everySeconds(1, staleness.note);
  const dns: Dns = {
    zone,
    bound: [],
    failed: [],
    update(delta) {
      const patch = patchOfDelta(zone, delta);
      applyDelta(zone, delta);
      active.tell({ kind: 'patch', patch });
    },
    setLocalSubnets(subnets) {
      settings.localSubnets = subnets;
      setLocalSubnets(zone, subnets);
      active.tell({ kind: 'localSubnets', subnets });
    },
    numbers: () => ({ staleSeconds: staleness.take(), questions: readQueryCounts(words) }),
    listenAt(address) {
      if ([...dns.bound, ...dns.failed].some((at) => at.address === address)) return;
      active.tell({ kind: 'listen', at: { address, port: 53 } });
    },
    async close() {
      closing = true;
      stopNoting();
      await Promise.all([active.end(), dismissDeputy()]);
    },
  };
  await serve().catch((error) => {
    closing = true;
    throw error;
  });
  return dns;
}
