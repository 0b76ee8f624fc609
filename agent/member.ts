/** The running parts of a member of a mesh. `startup/member.ts` makes and connects them. */
import type { ComposeHost } from './compose/open.ts';
import type { Dns } from './dns/server.ts';
import type { Domains } from './domains/open.ts';
import type { History } from './history/open.ts';
import type { Images } from './images/open.ts';
import type { Transfers } from './images/transfers.ts';
import type { Advertised } from './joining/advertised.ts';
import type { EventRing } from './loop/events.ts';
import type { Loop } from './loop/loop.ts';
import type { RetirableEngine } from './loop/retire.ts';
import type { Mesh } from './mesh/mesh.ts';
import type { PartialMoves } from './moves/partial-moves.ts';
import type { FirewallCheck } from './network/firewall-check.ts';
import type { Network } from './network/network.ts';
import type { Operations } from './operations/registry.ts';
import type { Standby } from './standby/open.ts';
import type { Identity } from './trust/keys.ts';
import type { Arrivals } from './volume-data/arrivals.ts';

export interface Member {
  loop: Loop;
  mesh: Mesh;
  engine: RetirableEngine & Arrivals;
  dns: Dns;
  events: EventRing;
  history: History;
  /** null: other hosts reach containers by published ports only */
  network: Network | null;
  firewall: FirewallCheck;
  domains: Domains;
  compose: ComposeHost;
  operations: Operations;
  partialMoves: PartialMoves;
  images: Images & Transfers;
  standby: Standby;
  identity: Identity;
  address: Advertised;
  /** Connects the engine, so that this host takes tasks. A joining host does so only once it has passed its checks. */
  work(): void;
  close(): Promise<void>;
}
