/**
 * The running parts of a member of a mesh, and what they are made from. `member.ts` makes and connects them.
 */

import type { IncomingEvent } from '../../protocol/base/input.ts';
import type { HostCrypto } from '../../protocol/rows/trust/sealing.ts';
import type { Identity } from '../base/keys/keys.ts';
import type { Settings } from '../base/settings.ts';
import type { Log } from '../base/system/log.ts';
import type { OperationRegistry } from '../between/operations/registry.ts';
import type { VolumeWorkState } from '../data/open.ts';
import type { VolumeArrivals } from '../data/volumes/arrivals.ts';
import type { Dns } from '../drivers/dns/server.ts';
import type { DockerApi } from '../drivers/engine/docker/connection.ts';
import type { OnImageProgress } from '../drivers/engine/docker/pull.ts';
import type { MeshTransport } from '../drivers/mesh/mesh.ts';
import type { FirewallCheck } from '../drivers/network/firewall-check.ts';
import type { OverlayDriver } from '../drivers/network/network.ts';
import type { DomainsRuntime } from '../features/domains/open.ts';
import type { UsageHistory } from '../features/history/open.ts';
import type { ImageManager } from '../features/images/open.ts';
import type { ImageTransfers } from '../features/images/transfers.ts';
import type { AdvertisedAddress } from '../features/joining/advertised.ts';
import type { SshAccount } from '../features/users/account.ts';
import type { EventRing } from '../loop/events.ts';
import type { Drivers, Loop } from '../loop/loop.ts';
import type { EngineWithStopMode } from '../loop/retire.ts';

export interface RunningMember extends VolumeWorkState {
  loop: Loop;
  mesh: MeshTransport;
  engine: EngineWithStopMode & VolumeArrivals;
  dns: Dns;
  events: EventRing;
  history: UsageHistory;
  account: SshAccount;
  /** null: other hosts reach containers by published ports only */
  network: OverlayDriver | null;
  firewall: FirewallCheck;
  domains: DomainsRuntime;
  /** null: the engine is not Docker */
  docker: DockerApi | null;
  log: Log;
  /** aborts when the agent ends */
  closing: AbortSignal;
  operations: OperationRegistry;
  images: ImageManager & ImageTransfers;
  identity: Identity;
  address: AdvertisedAddress;
  /**
   * Connects the engine, so that this host takes tasks. A joining host does so only once it has passed its
   * checks.
   */
  work(): void;
  close(): Promise<void>;
}

export interface StartupContext {
  settings: Settings;
  identity: Identity;
  crypto: HostCrypto;
  address: AdvertisedAddress;
  log: Log;
  /** the loop's inputs; events are dropped until the loop runs, since nothing has requested them yet */
  inbox: {
    post(event: IncomingEvent): void;
    read: Loop['read'] | null;
    command: Loop['command'] | null;
    turned(): void;
    /** gets an image from another host */
    fetchImage: ((image: string, count: OnImageProgress) => Promise<void>) | null;
  };
  /** null until all parts run */
  member?: RunningMember;
  /** false while this host joins */
  isWorking: boolean;
  /** the addresses, with ports, at which seeds were dialled */
  seedAddresses: Set<string>;
  /** ends the membership (rules V6, T2) */
  quit: Drivers['quit'];
  /** run in reverse order */
  closers: (() => Promise<void>)[];
}
