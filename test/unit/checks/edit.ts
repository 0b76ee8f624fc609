/** Ways to break a host by hand. */

import type { ObservedContainer } from '../../../protocol/base/engine.ts';
import { claimsOfHost } from '../../../protocol/membership/verdict/endpoints.ts';
import type { PeerState } from '../../../protocol/membership/verdict/state.ts';
import type { ZoneTask } from '../../../protocol/network/dns/zone-view.ts';
import { CLAIM_PHASE, type ClaimBody } from '../../../protocol/rows/records/claim.ts';
import type { RowEntry } from '../../../protocol/rows/records/kind.ts';
import type { Row } from '../../../protocol/rows/records/row.ts';
import { removeRow } from '../../../protocol/rows/records/table.ts';
import { die, running } from '../../../sim/engine/engine.ts';
import type { Host } from '../../../sim/machine/host.ts';
import { type Mesh, stateOf } from '../../../sim/mesh/mesh.ts';

export const hostOf = (mesh: Mesh, number: number): Host => mesh.hosts[number - 1]!;

/** Returns the data that host `of` holds about host `about`. */
export const peerOf = (mesh: Mesh, of: number, about: number): PeerState =>
  stateOf(hostOf(mesh, of)).membership.peers.get(hostOf(mesh, about).id)!;

/**
 * The first claim that a host serves, in its own table. The body is copied, since hosts share the rows that
 * they have read.
 */
export const claimOf = (mesh: Mesh, number: number): RowEntry<ClaimBody> => {
  const host = hostOf(mesh, number);
  const claim = claimsOfHost(stateOf(host), host.id).find(({ body }) => body.run === CLAIM_PHASE.healthy)!;
  claim.body = { ...claim.body };
  return claim;
};

export const containerOf = (mesh: Mesh, number: number): ObservedContainer =>
  running(hostOf(mesh, number).engine)[0]!;

/** The first task of host `on` that the DNS of host `asked` names. */
export const taskOn = (mesh: Mesh, asked: number, on: number): ZoneTask =>
  [...hostOf(mesh, asked).agent!.process.zone.services.values()]
    .flatMap((service) => service.tasks)
    .find((task) => task.host === hostOf(mesh, on).id)!;

/** Gives a host six ended containers of one slot. The earliest must not stay. */
export function endTooOften(mesh: Mesh, number: number): void {
  const { engine } = hostOf(mesh, number);
  const { name } = containerOf(mesh, number);
  die(engine, name, 1);
  const last = engine.containers.get(name)!;
  for (const [endedAt, other] of ['earlier', 'b', 'c', 'd', 'e'].entries())
    engine.containers.set(other, { ...last, seen: { ...last.seen, name: other, endedAt } });
}

export const dropRow = (host: Host, row: Row): Row => removeRow(stateOf(host).table, row);

export const rowsOf = (host: Host, kind: string): Row[] =>
  [...stateOf(host).table.rows.values()].filter((row) => row.kind === kind);
