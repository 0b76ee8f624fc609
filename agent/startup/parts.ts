/** The running parts of a member of a mesh, and what they are made from. `member.ts` makes and connects them. */

import type { Event } from '../../protocol/base/input.ts';
import type { HostCrypto } from '../../protocol/rows/trust/sealing.ts';
import type { Identity } from '../base/keys/keys.ts';
import type { Settings } from '../base/settings.ts';
import type { Log } from '../base/system/log.ts';
import type { Operations } from '../between/operations/registry.ts';
import type { Data } from '../data/open.ts';
import type { Arrivals } from '../data/volumes/arrivals.ts';
import type { Dns } from '../drivers/dns/server.ts';
import type { Connection } from '../drivers/engine/docker/connection.ts';
import type { Count } from '../drivers/engine/docker/pull.ts';
import type { Mesh } from '../drivers/mesh/mesh.ts';
import type { FirewallCheck } from '../drivers/network/firewall-check.ts';
import type { Network } from '../drivers/network/network.ts';
import type { Domains } from '../features/domains/open.ts';
import type { History } from '../features/history/open.ts';
import type { Images } from '../features/images/open.ts';
import type { Transfers } from '../features/images/transfers.ts';
import type { Advertised } from '../features/joining/advertised.ts';
import type { Account } from '../features/users/account.ts';
import type { EventRing } from '../loop/events.ts';
import type { Drivers, Loop } from '../loop/loop.ts';
import type { RetirableEngine } from '../loop/retire.ts';

export interface Member extends Data {
  loop: Loop;
  mesh: Mesh;
  engine: RetirableEngine & Arrivals;
  dns: Dns;
  events: EventRing;
  history: History;
  account: Account;
  /** null: other hosts reach containers by published ports only */
  network: Network | null;
  firewall: FirewallCheck;
  domains: Domains;
  /** null: the engine is not Docker */
  docker: Connection | null;
  log: Log;
  /** aborts when the agent ends */
  closing: AbortSignal;
  operations: Operations;
  images: Images & Transfers;
  identity: Identity;
  address: Advertised;
  /** Connects the engine, so that this host takes tasks. A joining host does so only once it has passed its checks. */
  work(): void;
  close(): Promise<void>;
}

export interface Parts {
  settings: Settings;
  identity: Identity;
  crypto: HostCrypto;
  address: Advertised;
  log: Log;
  /** the loop's inputs; events are dropped until the loop runs, since nothing has requested them yet */
  inbox: {
    post(event: Event): void;
    read: Loop['read'] | null;
    command: Loop['command'] | null;
    turned(): void;
    /** gets an image from another host */
    fetchImage: ((image: string, count: Count) => Promise<void>) | null;
  };
  /** null until all parts run */
  member?: Member;
  /** false while this host joins */
  isWorking: boolean;
  /** ends the membership (rules V6, T2) */
  quit: Drivers['quit'];
  /** run in reverse order */
  closers: (() => Promise<void>)[];
}
