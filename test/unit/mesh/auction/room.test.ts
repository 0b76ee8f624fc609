import { expect, it } from 'vitest';
import type { ObservedContainer } from '../../../../protocol/base/engine.ts';
import { claimsOfHost } from '../../../../protocol/membership/verdict/endpoints.ts';
import { CLAIM_PHASE } from '../../../../protocol/rows/records/claim.ts';
import { restart, running } from '../../../../sim/engine/engine.ts';
import { keepSnapshot, restoreSnapshot } from '../../../../sim/machine/disk.ts';
import { type Host, killAgent, startAgent } from '../../../../sim/machine/host.ts';
import {
  commandOk,
  deploy,
  type Mesh,
  runFor,
  runUntilTrue,
  serviceSpec,
  stateOf,
} from '../../../../sim/mesh/mesh.ts';
import { hostOf, readyMesh } from '../scenario.ts';

const TASK = {
  ContainerSpec: { Image: 'web:1' },
  Resources: { Reservations: { MemoryBytes: 5 * 2 ** 30 } },
};

it('a host that has lost a claim takes it up again before it bids for other slots', () => {
  const mesh = readyMesh(2);
  deploy(mesh, hostOf(mesh, 1), serviceSpec('first', 1, { TaskTemplate: TASK }));
  runFor(mesh, 3_000);
  deploy(mesh, hostOf(mesh, 1), serviceSpec('second', 1, { TaskTemplate: TASK }));
  runFor(mesh, 3_000);
  commandOk(mesh, hostOf(mesh, 1), { command: 'scale', service: 'first', replicas: 2 });
  const victim = mesh.hosts.find(({ engine }) =>
    running(engine).some(({ name }) => name.startsWith('second')),
  )!;
  for (const host of mesh.hosts) killAgent(host);
  for (const { disk } of mesh.hosts) {
    for (const [key, { kind, origin }] of disk.rows)
      if (kind === 'claim' && origin === victim.id) disk.rows.delete(key);
  }
  for (const host of mesh.hosts) startAgent(host);
  let most = 0;
  for (let ms = 0; ms < 30_000; ms += 50) {
    runFor(mesh, 50);
    const taken = claimsOfHost(stateOf(victim), victim.id).filter(
      ({ body }) => body.run >= CLAIM_PHASE.started,
    );
    most = Math.max(most, taken.length);
  }
  expect(most).toBe(1);
  expect(running(victim.engine)).toMatchObject([{ name: expect.stringMatching(/^second/) }]);
});

/** Makes a host that runs `first` and has no room for another task of that size. */
function withFirst(): { mesh: Mesh; host: Host } {
  const mesh = readyMesh(1);
  const host = hostOf(mesh, 1);
  deploy(mesh, host, serviceSpec('first', 1, { TaskTemplate: TASK }));
  runFor(mesh, 3_000);
  return { mesh, host };
}

/** Replaces `first` by `second`, asks for `first` again, and kills the agent. */
function replaceFirst(mesh: Mesh, host: Host): ObservedContainer | undefined {
  commandOk(mesh, host, { command: 'scale', service: 'first', replicas: 0 });
  deploy(mesh, host, serviceSpec('second', 1, { TaskTemplate: TASK }));
  runFor(mesh, 5_000);
  commandOk(mesh, host, { command: 'scale', service: 'first', replicas: 1 });
  const [second] = running(host.engine);
  expect(second?.name).toMatch(/^second/);
  killAgent(host);
  return second;
}

it('a running container keeps its room against a claim in an old store, from before a restart of the engine', () => {
  const { mesh, host } = withFirst();
  keepSnapshot(host.disk);
  restart(host.engine, 'another');
  const second = replaceFirst(mesh, host);
  const since = new Map(host.disk.rows);
  restoreSnapshot(host.disk);
  // Keep the rows of services: only the host's rows about itself are old.
  for (const [key, row] of since) if (row.kind === 'service') host.disk.rows.set(key, row);
  startAgent(host);
  runFor(mesh, 10_000);
  expect(running(host.engine)).toEqual([second]);
});

const OLDER =
  'a running container keeps its room against an older claim in the store (its own claim is missing: %s)';
it.each([false, true])(OLDER, (isClaimLost) => {
  const { mesh, host } = withFirst();
  const old = [...host.disk.rows].filter(([, { kind }]) => kind === 'claim');
  expect(old).toHaveLength(1);
  const second = replaceFirst(mesh, host);
  if (isClaimLost)
    for (const [key, { kind }] of host.disk.rows) if (kind === 'claim') host.disk.rows.delete(key);
  // Restore only the old claims, since other hosts give back all other rows.
  for (const [key, row] of old) host.disk.rows.set(key, row);
  startAgent(host);
  runFor(mesh, 10_000);
  expect(running(host.engine)).toEqual([second]);
});

it('a running container keeps its room against an old claim that had not started yet', () => {
  const mesh = readyMesh(1);
  const host = hostOf(mesh, 1);
  deploy(mesh, host, serviceSpec('first', 1, { TaskTemplate: TASK }));
  const isTaken = (): boolean =>
    claimsOfHost(stateOf(host), host.id).some(
      ({ body }) => body.run === CLAIM_PHASE.started && body.container === null,
    );
  runUntilTrue(mesh, 1_000, isTaken);
  const old = [...host.disk.rows].filter(([, { kind }]) => kind === 'claim');
  expect(old).toHaveLength(1);
  runFor(mesh, 3_000);
  const second = replaceFirst(mesh, host);
  for (const [key, row] of old) host.disk.rows.set(key, row);
  startAgent(host);
  runFor(mesh, 10_000);
  expect(running(host.engine)).toEqual([second]);
});
