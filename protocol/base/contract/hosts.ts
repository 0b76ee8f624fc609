/** Answers about hosts, and about the network between them. */

import type { HostId, MeshId } from '../identity.ts';
import type { HostLoad } from '../load.ts';
import type { HostEncryption } from './encryption.ts';

export type HostState = 'alive' | 'unknown' | 'suspect' | 'stalled' | 'agent-down' | 'failed' | 'left';

/** What a host is short of, by its own measurements. `slow`: its disk or its agent responds slowly. */
export type HostStrain = 'memory' | 'disk' | 'slow' | 'processor';

export type HostCondition = 'well' | 'strained' | 'stalled';

export interface ReservedResources {
  nanoCpus: number;
  memoryBytes: number;
}

export interface HostInfo {
  id: HostId;
  name: string;
  address: string;
  port: number;
  state: HostState;
  /** null while its agent is not heard */
  condition: HostCondition | null;
  strain: HostStrain[];
  availability: 'active' | 'pause' | 'drain';
  /** only during an orderly shutdown, and for as long as the host is expected back */
  shutdown?: 'reboot' | 'power-off';
  self: boolean;
  /** absent for a host without a site */
  site?: string;
  /**
   * Only in a mesh with sites: how the answering host reaches this other host. local: at its own address;
   * public: at its public address; tunnel: through the WireGuard tunnel that it keeps open; none: neither
   * host has a public address
   */
  way?: 'local' | 'public' | 'tunnel' | 'none';
  /** present if the host is at another site, and the answering host cannot reach its containers */
  isTunnelDown?: true;
  heardMsAgo: number | null;
  labels: Record<string, string>;
  /**
   * only of a worker: the attributes, such as `node.hostname`, that count for secrets besides the labels of
   * `shoal host label`
   */
  confirmed?: Record<string, string> | undefined;
  /**
   * only of a worker: the keys of the labels that no operator has set or confirmed, and that give it no
   * secret
   */
  unconfirmed?: string[] | undefined;
  /** only of a demoted host that has an operator's key: says how to take its rights away */
  demotion?: string | undefined;
  engine: string;
  version: string;
  /** commit of the agent, as in `PingInfo`; absent if unknown */
  build?: string | undefined;
  /** level of the host's version; the lowest of all members is the mesh's */
  level: number;
  nanoCpus: number;
  memoryBytes: number;
  /** sum of the reservations of its tasks */
  reserved: ReservedResources;
  load: (HostLoad & { ageMs: number }) | null;
  tasks: number;
  clockOffsetMs: number | null;
  rttMs: number | null;
  /** absent while the host's traffic is plain */
  encryption?: HostEncryption;
  /** observers of the host and how they judge it, in words */
  observers: { host: string; says: string }[];
}

export interface NetworkCheckInfo {
  /** addresses of all containers, `10.208.0.0/12`; null if no host is on the overlay network */
  range: string | null;
  hosts: {
    host: string;
    hostId: HostId;
    state: HostState;
    /** how other hosts reach this host's containers; null: by published ports only */
    path: 'vxlan' | 'host-gw' | null;
    /** addresses of its containers */
    addresses: string | null;
    /** absent: the host cannot encrypt */
    wireGuard?: 'kernel' | 'wireguard-go';
    /** faults and how to fix them, one line each */
    faults: string[];
  }[];
  pairs: {
    from: string;
    to: string;
    underlayMs: number | null;
    /** null also if one of the two hosts is not on the overlay network */
    overlayMs: number | null;
    /**
     * absent: plain. `down`: no packets pass WireGuard, and none are sent without it. `cut-off`: one of the
     * two cannot encrypt
     */
    encryption?: 'encrypted' | 'changing' | 'down' | 'cut-off';
    fault: string | null;
  }[];
  /** possible future faults, one line each */
  advice: string[];
}

export interface JoinResult {
  mesh: MeshId;
  host: string;
  id: HostId;
  /** the address at which other hosts reach this one */
  address?: string;
  /** lines about the members that `join` has not reached, such as those that are starting or down */
  notes?: string[];
  /** true if the members across the internet cannot connect to this host directly */
  isBehindNat?: boolean | undefined;
  /** true if the host is a member, but gets no tasks until WireGuard connects it to the others */
  awaitsHandshake?: boolean | undefined;
}
