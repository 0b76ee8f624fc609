/**
 * Hosts without a core. They have real keys and write real rows, but all share one state, and decide nothing.
 */
import { createCoreState } from '../../../protocol/agent.ts';
import { defaultCoreConfig } from '../../../protocol/base/config.ts';
import type { HostId } from '../../../protocol/base/identity.ts';
import type { State } from '../../../protocol/base/state.ts';
import { encode } from '../../../protocol/base/wire/codec.ts';
import { hostBody } from '../../../protocol/membership/verdict/view.ts';
import type { HostBody } from '../../../protocol/rows/records/host.ts';
import type { KindName, RecordBodies } from '../../../protocol/rows/records/index.ts';
import { mergeRow } from '../../../protocol/rows/records/merge.ts';
import type { Row } from '../../../protocol/rows/records/row.ts';
import { signRow } from '../../../protocol/rows/records/sign.ts';
import { TRUE_WALL_MS } from '../../../sim/machine/clocks.ts';
import { chainOf, createCrypto, hostIdOf, MESH } from '../../../sim/machine/crypto.ts';
import { createMesh, stateOf } from '../../../sim/mesh/mesh.ts';
import { runFor } from './fleet.ts';

export interface StandIn {
  readonly id: HostId;
  readonly name: string;
  readonly address: string;
  hasPower: boolean;
  boots: number;
  seq: number;
}

export interface StandIns {
  readonly byId: Map<HostId, StandIn>;
  /** the state that they share, as the first host holds it; it is never stepped */
  readonly shared: State;
}

export function createStandIns(size: number): StandIns {
  const hosts = Array.from({ length: size }, (_, at): StandIn => {
    const [name, address] = [`h${at + 1}`, `10.0.${(at + 1) >> 8}.${(at + 1) & 255}`];
    return { id: hostIdOf(name), name, address, hasPower: true, boots: 0, seq: 0 };
  });
  // A real core writes the record of which all others get a copy.
  const alone = createMesh({ hosts: 1 });
  runFor(alone.world, 1_000);
  const { identity, facts, crypto, self, wall } = stateOf(alone.hosts[0]!);
  const record = hostBody(stateOf(alone.hosts[0]!), self)!;
  const rows = hosts.flatMap((host) => [
    sign(host, 'member', host.id, 'chain', { chain: chainOf(host.name, 'operator', TRUE_WALL_MS) }),
    sign(host, 'host', host.id, 'self', recordOf(host, record)),
  ]);
  const meta = { epoch: 1, seq: 0, hlc: 0 };
  const restored = { identity, facts, rows, meta, seed: 1, alive: hosts.map(({ id }) => id) };
  const shared = Object.assign(createCoreState(defaultCoreConfig(), restored, crypto), { wall });
  return { byId: new Map(hosts.map((host) => [host.id, host])), shared };
}

/** Returns the record of a host in its present boot. */
export const recordOf = ({ name, address, boots }: StandIn, like: HostBody): HostBody => ({
  ...like,
  name,
  address,
  incarnation: boots + 1,
  boot: `${name}-boot-${boots}`,
  engineStart: `${name}-engine-${boots}`,
});

function sign<K extends KindName>(
  host: StandIn,
  kind: K,
  id: string,
  group: string,
  body: RecordBodies[K],
): Row {
  host.seq += 1;
  const unsigned = { kind, id, group, origin: host.id, hlc: 0, epoch: 1, seq: host.seq, body: encode(body) };
  return signRow(createCrypto(host.name), MESH, unsigned);
}

/** Writes a row of this host into the shared state. */
export function write<K extends KindName>(
  { shared }: StandIns,
  host: StandIn,
  [kind, id, group]: [K, string, string],
  body: RecordBodies[K],
): Row {
  const row = sign(host, kind, id, group, body);
  mergeRow(shared.table, row);
  return row;
}
