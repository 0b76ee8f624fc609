/**
 * The overlay network of a simulated host. A new block is ready a moment after the request, and a former one stays as
 * long as containers use it.
 */

import { type Block, blockWith } from '../../protocol/addresses/range.ts';
import type { HostId } from '../../protocol/identity.ts';
import type { Event } from '../../protocol/input.ts';
import type { NetworkPlan } from '../../protocol/network/plan.ts';
import type { Row, RowKey } from '../../protocol/records/row.ts';
import type { Millis } from '../../protocol/time.ts';
import { type EngineModel, running } from '../engine/engine.ts';
import type { Process } from './process.ts';

const MAKE_MS = 150;
const LOOK_EVERY_MS = 3_000;

export interface HostNet {
  /** block that containers are attached to; null if none was asked for yet */
  block: Block | null;
  /** blocks that were asked for before their lease was on disk, for checks */
  unleased: Block[];
  /** blocks of other hosts that the tunnel does not reach */
  lost: Block[];
  /** MTU of the host's own network, once a test has changed it */
  mtu?: number;
}

export const createHostNet = (): HostNet => ({ block: null, unleased: [], lost: [] });

/** The parts of a host that this file needs. */
interface Machine {
  readonly id: HostId;
  readonly net: HostNet;
  readonly engine: EngineModel;
  readonly disk: { rows: ReadonlyMap<RowKey, Row> };
  readonly agent: { loop: { post(event: Event): void }; process: Process } | null;
}

/** Runs a function later in the agent that asked. */
type Later = (ms: Millis, run: () => void) => void;

export function programNet(machine: Machine, later: Later, { block, entries, backends }: NetworkPlan): void {
  const { net, disk, id, agent } = machine;
  if (agent) agent.process.ports = { entries, backends };
  if (!disk.rows.has(`lease/${id}/block/${id}`)) net.unleased.push(block);
  const isNew = net.block !== block;
  net.block = block;
  later(isNew ? MAKE_MS : 0, () => report(machine, later, block, null));
}

/** Polls the blocks in use, as the agent's driver does, and reports changes. */
function report(machine: Machine, later: Later, block: Block, reported: string | null): void {
  const { net, engine, agent } = machine;
  if (net.block !== block) return;
  const used = new Set(running(engine).flatMap(({ address }) => blockWith(address ?? '') ?? []));
  // Only addresses in the mesh's range count; Docker's own networks use other ranges.
  const former = [...used].filter((other) => other !== block && other >>> 16 === block >>> 16);
  const news = former.join();
  if (news !== reported)
    agent?.loop.post({
      kind: 'network',
      up: { name: 'shoal', block, former, lost: net.lost, ...(net.mtu && { mtu: net.mtu }) },
      failure: null,
    });
  if (former.length > 0) later(LOOK_EVERY_MS, () => report(machine, later, block, news));
}
