import { expect, test } from 'vitest';
import { confirmStoredRows } from '../../../../protocol/gossip/confirm.ts';
import { claimsOfHost } from '../../../../protocol/membership/verdict/endpoints.ts';
import { republishInNewEpoch } from '../../../../protocol/membership/verdict/self.ts';
import { entriesOfOrigin } from '../../../../protocol/rows/records/table.ts';
import { createMesh, deploy, runFor, serviceSpec, stateOf } from '../../../../sim/mesh/mesh.ts';
import { cutBothWays } from '../../../../sim/network/paths.ts';
import { hostOf, readyMesh } from '../scenario.ts';

test('a host writes its claims again in a new epoch, so that no slot opens (rule R5)', () => {
  const mesh = createMesh({ hosts: 2 });
  runFor(mesh, 5_000);
  const [host] = mesh.hosts;
  deploy(mesh, host!, serviceSpec('web', 4));
  runFor(mesh, 10_000);
  const state = stateOf(host!);
  const before = claimsOfHost(state, host!.id);
  expect(before.length).toBeGreaterThan(0);
  const epoch = state.meta.epoch + 1;
  republishInNewEpoch(state, epoch);
  const after = claimsOfHost(state, host!.id);
  expect(after.map(({ row }) => row.epoch)).toEqual(before.map(() => epoch));
  expect(after.map(({ body }) => body)).toEqual(before.map(({ body }) => body));
});

test('an objection counts on in a new epoch of its writer, so that one accusation fails no host (rule V2)', () => {
  const mesh = readyMesh(3);
  const [first, second, objector] = [1, 2, 3].map((index) => hostOf(mesh, index));
  cutBothWays(mesh.net.paths, first!.id, second!.id);
  runFor(mesh, 10_000);
  for (let times = 0; times < 5; times++) {
    const state = stateOf(objector!);
    state.local.nextEpoch = state.meta.epoch + 1;
    runFor(mesh, 1_300);
  }
  const told = mesh.hosts.flatMap(({ agent }) => agent!.process.logs.map(({ data }) => data.kind));
  expect(told.filter((kind) => kind === 'host-failed')).toEqual([]);
});

test('rows of an earlier epoch are not confirmed, since their numbers are used again (rule R8)', () => {
  const mesh = readyMesh(2);
  const [origin, other] = [hostOf(mesh, 1), hostOf(mesh, 2)];
  deploy(mesh, origin, serviceSpec('web', 1));
  stateOf(origin).local.nextEpoch = 2;
  runFor(mesh, 3_000);
  const state = stateOf(other);
  const rows = entriesOfOrigin(state.table, origin.id).map(({ row }) => row);
  const old = rows.filter(({ epoch }) => epoch === 1);
  expect(old).not.toEqual([]);
  confirmStoredRows(state, old);
  expect(state.out.effects).toEqual([]);
  confirmStoredRows(
    state,
    rows.filter(({ kind }) => kind === 'host'),
  );
  expect(state.out.effects).toMatchObject([{ message: { type: 'stored', epoch: 2 } }]);
});
