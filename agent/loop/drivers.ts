import type { Effect, PeerEndpoint, StoreMeta } from '../../protocol/base/effect.ts';
import type { EngineOp } from '../../protocol/base/engine.ts';
import type { HostId, SocketAddress } from '../../protocol/base/identity.ts';
import type { TcpProbeOutcome } from '../../protocol/base/input.ts';
import type { Message } from '../../protocol/base/message.ts';
import type { Millis } from '../../protocol/base/time.ts';
import type { ActionOutcome } from '../../protocol/control/duties/duty.ts';
import type { HeartbeatFeedFromCore } from '../../protocol/membership/heartbeat/types.ts';
import type { MeshEvent } from '../../protocol/membership/verdict/mesh-event.ts';
import type { ZoneDelta } from '../../protocol/network/dns/zone-view.ts';
import type { OverlayPlan } from '../../protocol/network/overlay/plan.ts';
import type { Row, RowKey } from '../../protocol/rows/records/row.ts';

export interface StoreBatch {
  put: Row[];
  remove: RowKey[];
  meta: StoreMeta;
  /** the batch has no rows, and only shows whether the disk works */
  isProbe?: true;
}

/**
 * All IO that the loop needs. Drivers take callbacks, since promises do not run under the simulator's virtual
 * time.
 */
export interface Drivers {
  now(): Millis;
  wall(): Millis;
  after(ms: Millis, run: () => void): void;
  /** runs a turn soon, once everything that arrives at this moment is queued */
  soon(run: () => void): void;
  persist(batch: StoreBatch, done: (error: string | null) => void): void;
  /** reads what the store holds, after a failed persist */
  reload(done: (held: { rows: Row[]; meta: StoreMeta }) => void): void;
  send(to: HostId, message: Message): void;
  broadcast(message: Message): void;
  links(ring: readonly PeerEndpoint[], known: readonly PeerEndpoint[]): void;
  drop(host: HostId): void;
  seek(announcement: Uint8Array, linked: SocketAddress[]): void;
  dial(at: SocketAddress): void;
  heartbeat(feed: HeartbeatFeedFromCore): void;
  engine(op: EngineOp): void;
  probe(address: string, port: number, timeoutMs: Millis, done: (outcome: TcpProbeOutcome) => void): void;
  zone(delta: ZoneDelta): void;
  network(plan: OverlayPlan): void;
  duty(call: Extract<Effect, { kind: 'duty' }>, done: (outcome: ActionOutcome) => void): void;
  /** ends this host's membership of the mesh */
  quit(why: string, keepsContainers: boolean): void;
  event(event: MeshEvent): void;
  log(level: 'debug' | 'info' | 'warn' | 'error', text: string, data: Record<string, unknown>): void;
  /** the inputs that were queued have been handled: more messages may be posted */
  turned?(): void;
}
