/** Messages between the main thread and the DNS thread. */
import type { HostId } from '../../../protocol/base/identity.ts';
import type { ZonePatch } from '../../../protocol/network/dns/patch.ts';
import type { ZoneDelta } from '../../../protocol/network/dns/zone-view.ts';
import type { DnsCounters } from './counters.ts';

export interface DnsAddress {
  address: string;
  port: number;
}

export interface DnsListenFailure extends DnsAddress {
  reason: string;
}

/** The first message to a DNS thread. */
export interface DnsWorkerSettings {
  listen: DnsAddress[];
  domain: string;
  self: HostId;
  localSubnets: string[];
  /** undefined: the resolvers of the host's resolv.conf; []: forward nothing */
  upstreams: DnsAddress[] | undefined;
  /** the whole zone; undefined before the first view */
  zone: ZoneDelta | undefined;
  /** clients whose questions wait for the first view */
  patient: string[];
  words: DnsCounters;
  /** true: take many datagrams with one system call, if this machine supports it */
  batch: boolean;
}

/** All later messages to a DNS thread. */
export type ToDnsWorker =
  | { kind: 'patch'; patch: ZonePatch }
  | { kind: 'localSubnets'; subnets: string[] }
  /** listen on one more address */
  | { kind: 'listen'; at: DnsAddress };

/** The DNS thread's answer once every requested address is bound or has failed. */
export interface DnsListenResult {
  bound: DnsAddress[];
  failed: DnsListenFailure[];
}
