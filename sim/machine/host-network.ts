/**
 * The overlay network of a simulated host. A new block is ready a moment after the request, and a former one
 * stays as long as containers use it.
 */

import { type IpBlock, ipBlockOf } from '../../protocol/base/addresses/range.ts';
import type { HostId } from '../../protocol/base/identity.ts';
import type { IncomingEvent } from '../../protocol/base/input.ts';
import type { Millis } from '../../protocol/base/time.ts';
import type { PeerEncryption } from '../../protocol/network/overlay/encryption.ts';
import type { OverlayPlan } from '../../protocol/network/overlay/plan.ts';
import type { HostOverlay } from '../../protocol/network/overlay/state.ts';
import type { Row, RowKey } from '../../protocol/rows/records/row.ts';
import { type EngineModel, running } from '../engine/engine.ts';
import type { Process } from './process.ts';

const MAKE_MS = 150;
const LOOK_EVERY_MS = 3_000;

export interface HostNet {
  /** block that containers are attached to; null if none was asked for yet */
  block: IpBlock | null;
  /** blocks that were asked for before their lease was on disk, for checks */
  unleased: IpBlock[];
  /** blocks of other hosts that the tunnel does not reach */
  lost: IpBlock[];
  /** MTU of the host's own network, once a test has changed it */
  mtu?: number;
  /** `blocked`: no handshake succeeds; null: the host lacks WireGuard's programs */
  wireGuard: 'works' | 'blocked' | null;
  /** true if WireGuard has a session with the host of this block; absent: as `wireGuard` says */
  hasSession?: (block: IpBlock) => boolean;
  /** the last plan */
  plan?: OverlayPlan;
}

export const createHostNet = (): HostNet => ({ block: null, unleased: [], lost: [], wireGuard: null });

/** The parts of a host that this file needs. */
interface Machine {
  readonly id: HostId;
  readonly net: HostNet;
  readonly engine: EngineModel;
  readonly disk: { rows: ReadonlyMap<RowKey, Row> };
  readonly agent: { loop: { post(event: IncomingEvent): void }; process: Process } | null;
}

/** Runs a function later in the agent that asked. */
type Later = (ms: Millis, run: () => void) => void;

export function programNet(machine: Machine, later: Later, plan: OverlayPlan): void {
  const { block, entries, backends } = plan;
  const { net, disk, id, agent } = machine;
  if (agent) agent.process.ports = { entries, backends };
  if (!disk.rows.has(`lease/${id}/block/${id}`)) net.unleased.push(block);
  const isNew = net.block !== block;
  net.block = block;
  net.plan = plan;
  later(isNew ? MAKE_MS : 0, () => report(machine, later, block, null));
}

/** A handshake succeeds with every peer that has a key, unless this host's port is blocked. */
function wireGuardOf({
  id,
  net: { wireGuard, plan, hasSession = () => true },
}: Machine): Partial<HostOverlay> {
  const blocks = (isMeant: (encryption: PeerEncryption) => boolean): IpBlock[] =>
    (plan?.peers ?? []).flatMap(({ block, encryption }) => (encryption && isMeant(encryption) ? block : []));
  const key = `${id
    .replace(/[^a-z0-9]/gi, '')
    .padEnd(42, 'A')
    .slice(0, 42)}A=`;
  return {
    ...(wireGuard && { wireGuard: { key, isKernel: true } }),
    greeted: blocks((peer) => wireGuard === 'works' && peer.key !== null).filter(hasSession),
    encryptedTo: blocks((peer) => peer.sends),
  };
}

/** Tells the agent of handshakes that have been made or have lapsed since its last plan. */
export function reportHandshakes(machine: Machine, up: HostOverlay): void {
  const next = { ...up, ...wireGuardOf(machine) };
  if (next.greeted?.join() === up.greeted?.join()) return;
  machine.agent?.loop.post({ kind: 'network', up: next, failure: null });
}

/** Polls the blocks in use, as the agent's driver does, and reports changes. */
function report(machine: Machine, later: Later, block: IpBlock, reported: string | null): void {
  const { net, engine, agent } = machine;
  if (net.block !== block) return;
  const used = new Set(running(engine).flatMap(({ address }) => ipBlockOf(address ?? '') ?? []));
  // Only addresses in the mesh's range count; Docker's own networks use other ranges.
  const former = [...used].filter((other) => other !== block && other >>> 16 === block >>> 16);
  const news = former.join();
  if (news !== reported)
    agent?.loop.post({
      kind: 'network',
      up: {
        name: 'shoal',
        block,
        former,
        lost: net.lost,
        ...(net.mtu && { mtu: net.mtu }),
        ...wireGuardOf(machine),
      },
      failure: null,
    });
  if (former.length > 0) later(LOOK_EVERY_MS, () => report(machine, later, block, news));
}
