/** This host's knowledge of its own part of the overlay network. None of it is sent to other hosts. */

import type { AddressRange, IpBlock } from '../../base/addresses/range.ts';
import type { Subnet } from '../../base/addresses/subnet.ts';
import type { HostId } from '../../base/identity.ts';
import type { Millis } from '../../base/time.ts';
import type { MembershipView } from '../../membership/verdict/state.ts';
import type { LeaseBody, WireGuardEnd } from '../../rows/records/lease.ts';
import type { Backend, FormerBackends } from './backends.ts';
import type { ServiceIngressPorts } from './ingress-ports.ts';
import type { LeavingEndpoints, OverlayEndpoints } from './member-sets.ts';
import type { VipTranslation } from './translations.ts';

export interface OverlayConfig {
  path: LeaseBody['path'];
  /** range to use when no lease of the mesh names another (rule L2) */
  range: AddressRange;
  /** subnets that this host has other routes to */
  taken: readonly Subnet[];
  mtu: number;
}

/** The Docker network of this host's block, to which containers are attached. */
export interface HostOverlay {
  name: string;
  block: IpBlock;
  /** blocks that this host has lost but whose addresses its containers still use */
  former: IpBlock[];
  /** blocks of other hosts whose containers this host reaches only by published ports */
  lost: IpBlock[];
  /** blocks of other hosts to which large packets are lost */
  narrow?: IpBlock[];
  /** one line for each port of a service that this host cannot open */
  blocked?: string[];
  /** present if clients can reach this host by IPv6 */
  hasIpv6?: true;
  /** present MTU of the host's own network; absent: that of the start */
  mtu?: number;
  /** absent: this host cannot encrypt */
  wireGuard?: WireGuardEnd;
  /** why this host cannot encrypt although it has WireGuard's programs, as the end of `h1 has` */
  wireGuardFault?: string;
  /** blocks of the hosts with which WireGuard has lately made a handshake */
  greeted?: IpBlock[];
  /** blocks of the hosts behind NAT that have made none yet */
  awaits?: IpBlock[];
  /** blocks of the hosts to which the kernel sends only through WireGuard */
  encryptedTo?: IpBlock[];
}

export interface BlockLease extends LeaseBody {
  host: HostId;
}

/** All leases, and which host keeps each block. */
export interface BlockLeases {
  range: AddressRange | null;
  holders: ReadonlyMap<IpBlock, BlockLease>;
  of: ReadonlyMap<HostId, BlockLease>;
}

export interface NetworkState {
  /** null: there is no network, or not yet */
  up: HostOverlay | null;
  /** why there is no network; containers then run without it */
  failure: string | null;
  /** time until which others may object to this host's lease; null: none is waiting */
  settlesAt: Millis | null;
  /** no container moves to another address before this time */
  movesAt: Millis;
  /** leases, and the count of changes that they were derived at */
  leases: BlockLeases;
  countedAt: number;
  /** count of changes at which no block was free (see `failure`); the next search waits for another change */
  fullAt: number;
  /** what each service adds to the member sets, with its text for comparison */
  placed: Map<string, OverlayEndpoints & { key: string }>;
  /** containers that have just left DNS, by address */
  leaving: Map<string, LeavingEndpoints>;
  /** ports that are open on every host, by service; null until names are known */
  entries: Map<string, ServiceIngressPorts> | null;
  /** ports that domains lead to, by service */
  backends: Map<string, Backend[]>;
  /** what they were before their latest changes, the oldest first */
  formerBackends: Map<string, FormerBackends[]>;
  /** where the addresses of services lead, by service */
  translations: Map<string, VipTranslation>;
  /** the mesh's setting when names were last derived from it */
  wasEncrypted: boolean;
  /** what the last plan was derived from, and its text */
  planned: { view: MembershipView; changes: number } | null;
  told: string;
}

export const BLOCKS_NOT_EXHAUSTED = -1;

export const createNetworkState = (): NetworkState => ({
  up: null,
  failure: null,
  settlesAt: null,
  movesAt: 0,
  leases: { range: null, holders: new Map(), of: new Map() },
  countedAt: -1,
  fullAt: BLOCKS_NOT_EXHAUSTED,
  placed: new Map(),
  leaving: new Map(),
  entries: null,
  backends: new Map(),
  formerBackends: new Map(),
  translations: new Map(),
  wasEncrypted: false,
  planned: null,
  told: '',
});
