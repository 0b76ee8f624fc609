/** A host that has lost its store gets all rows back from other hosts, its own included. */
import { expect, it } from 'vitest';
import { hostBody, hostState } from '../../../../protocol/membership/verdict/view.ts';
import { writeRow } from '../../../../protocol/rows/records/write.ts';
import { wipe } from '../../../../sim/machine/disk.ts';
import { boot, cutPower, killAgent, startAgent } from '../../../../sim/machine/host.ts';
import {
  addHost,
  deploy,
  heal,
  runFor,
  runUntilTrue,
  serviceSpec,
  split,
  stateOf,
} from '../../../../sim/mesh/mesh.ts';
import { addCore, createCores, hand, rowsOf } from '../../../../sim/script/cores.ts';
import { after } from '../../../../sim/world/world.ts';
import { atRest, hostOf, idsOf, readyMesh } from '../scenario.ts';

it('running containers are judged only when all rows have come, not after the first message (rule R14)', () => {
  const mesh = readyMesh(2, { tunables: { batchBytes: 1_000 } });
  const [sound, late] = [hostOf(mesh, 1), hostOf(mesh, 2)];
  for (const name of ['web', 'db', 'api']) deploy(mesh, sound, serviceSpec(name, 4));
  atRest(mesh, 10_000);
  const before = idsOf(mesh);
  killAgent(late);
  wipe(late.disk);
  const { send } = sound.wire;
  let sent = 0;
  sound.wire.send = (from, to, message) => {
    if (message.type === 'rows') sent += 1;
    after(mesh.world, 300 * sent, () => send(from, to, message));
  };
  startAgent(late);
  runFor(mesh, 500);
  expect(stateOf(late).services.size).toBeLessThan(3);
  runFor(mesh, 30_000);
  expect(sent).toBeGreaterThan(10);
  expect(idsOf(mesh)).toEqual(before);
});

it('a failed host that returns without its store is back only with its new record (rule V9)', () => {
  const mesh = readyMesh(2);
  const [sound, lost] = [hostOf(mesh, 1), hostOf(mesh, 2)];
  const seen = (): string => hostState(stateOf(sound), lost.id);
  // Raise the incarnation, which begins at the start again without the store.
  for (let start = 0; start < 3; start++) {
    killAgent(lost);
    startAgent(lost);
    atRest(mesh, 10_000);
  }
  cutPower(lost);
  runUntilTrue(mesh, 30_000, () => seen() === 'failed');
  wipe(lost.disk);
  boot(lost);
  // Without its engine's list the host writes no record that is newer than the lost one.
  lost.engine.trouble.hangs = true;
  runUntilTrue(mesh, 20_000, () => seen() === 'alive');
  expect(hostBody(stateOf(sound), lost.id)?.boot).toBe(stateOf(lost).facts.boot);
});

it.each([false, true])(
  'a host with a lost store stops no container on the word of a new host (that has deployed: %s, rule R14)',
  (hasDeployed) => {
    const mesh = readyMesh(2);
    const [lost, other] = [hostOf(mesh, 1), hostOf(mesh, 2)];
    deploy(mesh, other, serviceSpec('web', 4));
    atRest(mesh, 10_000);
    const before = idsOf(mesh);
    killAgent(lost);
    split(mesh, [lost], [other]);
    wipe(lost.disk);
    startAgent(lost);
    const joined = addHost(mesh);
    split(mesh, [lost, joined], [other]);
    runUntilTrue(mesh, 10_000, () => stateOf(lost).gossip.synced);
    if (hasDeployed) deploy(mesh, joined, serviceSpec('later', 1));
    runFor(mesh, 5_000);
    heal(mesh);
    atRest(mesh, 30_000);
    expect(idsOf(mesh)).toEqual(expect.arrayContaining(before.filter((id) => id.startsWith('h1'))));
  },
);

it('rows that the host wrote about services count again at once, in any order (rule R5)', () => {
  const [before, now] = [createCores(), createCores()];
  const lost = addCore(before, 'a', {});
  writeRow(lost.state, 'host', lost.state.self, 'self', {
    ...lost.state.table.hosts.get(lost.state.self)!.body,
  });
  writeRow(lost.state, 'rollout', 'web', 'update', { generation: 'g2', slots: [], floor: 'g2' });
  const [reborn, other] = [addCore(now, 'a', {}), addCore(now, 'b', {})];
  hand(now, reborn, other, rowsOf(lost));
  expect(reborn.state.local.nextEpoch).toBe(2);
  expect([...reborn.state.table.rows.keys()]).toContain(`rollout/web/update/${lost.state.self}`);
  // A row of the old epoch changes nothing, so no service needs another look.
  writeRow(reborn.state, 'rollout', 'web', 'update', { generation: 'g3', slots: [], floor: '' });
  expect(reborn.state.dirty.services.size).toBe(0);
});
