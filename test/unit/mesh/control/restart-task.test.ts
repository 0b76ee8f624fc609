/** `shoal restart`: one task gets a new container on its host, and nothing else changes. */
import { expect, it } from 'vitest';
import { slotOf } from '../../../../protocol/base/slot.ts';
import { restartLocalTask } from '../../../../protocol/control/commands/services/restart.ts';
import { running } from '../../../../sim/engine/engine.ts';
import { killAgent, startAgent } from '../../../../sim/machine/host.ts';
import { command, commandOk, deploy, runFor, serviceSpec, stateOf } from '../../../../sim/mesh/mesh.ts';
import { atRest, hostOf, idsOf, readyMesh, runningOn } from '../scenario.ts';

it.each([0, 8080])('a restart replaces only the container of that task (host port %i)', (PublishedPort) => {
  const mesh = readyMesh(3);
  const Ports = [{ TargetPort: 80, PublishedPort, PublishMode: 'host' as const }];
  deploy(mesh, hostOf(mesh, 1), serviceSpec('web', 3, { EndpointSpec: { Ports } }));
  atRest(mesh, 10_000);
  const before = idsOf(mesh);
  const host = hostOf(mesh, 2);
  const [service] = stateOf(host).services.values();
  const [container] = running(host.engine);
  const slot = container!.claim.split('|')[0]!;
  commandOk(mesh, host, { command: 'restartTask', slot });
  if (PublishedPort === 0) expect(runningOn(host)).toHaveLength(1);
  runFor(mesh, 10_000);
  atRest(mesh, 20_000);
  expect(idsOf(mesh).filter((id) => before.includes(id))).toHaveLength(2);
  expect(runningOn(host)).toHaveLength(1);
  const refused = command(mesh, host, { command: 'restartTask', slot: slotOf(service!.id, 9) });
  runFor(mesh, 1_000);
  expect(refused.result).toMatchObject({ ok: false, failure: { code: 'NOT_RUNNING' } });
});

it.each([
  ['stop-first', 1],
  ['start-first', 2],
] as const)('a restart with the order %s runs at most %i containers of the task', (Order, expected) => {
  const mesh = readyMesh(1);
  const host = hostOf(mesh, 1);
  deploy(mesh, host, serviceSpec('web', 1, { UpdateConfig: { Order } }));
  atRest(mesh, 20_000);
  const before = idsOf(mesh);
  command(mesh, host, { command: 'restartTask', slot: running(host.engine)[0]!.claim.split('|')[0]! });
  let most = 0;
  for (let ms = 0; ms < 10_000; ms += 10) {
    runFor(mesh, 10);
    most = Math.max(most, running(host.engine).length);
  }
  atRest(mesh, 20_000);
  expect(most).toBe(expected);
  expect(idsOf(mesh)).toHaveLength(1);
  expect(idsOf(mesh)).not.toEqual(before);
});

it('a restart is refused for an old task whose new version cannot start', () => {
  const mesh = readyMesh(3, { image: (name) => ({ missing: name === 'web:2' }) });
  deploy(mesh, hostOf(mesh, 1), serviceSpec('web', 3, { UpdateConfig: { FailureAction: 'pause' } }));
  atRest(mesh, 10_000);
  const before = idsOf(mesh);
  commandOk(mesh, hostOf(mesh, 1), { command: 'update', service: 'web', change: { image: 'web:2' } });
  runFor(mesh, 10_000);
  const [container] = running(hostOf(mesh, 2).engine);
  const slot = container!.claim.split('|')[0]!;
  const refused = command(mesh, hostOf(mesh, 2), { command: 'restartTask', slot });
  runFor(mesh, 20_000);
  expect(refused.result).toMatchObject({ ok: false, failure: { code: 'BUSY' } });
  expect(refused.result).toMatchObject({ failure: { message: expect.stringContaining('roll it back') } });
  expect(idsOf(mesh)).toEqual(before);
});

it('an agent that has just started says so until it has adopted the container, and then restarts it', () => {
  const mesh = readyMesh(1);
  const host = hostOf(mesh, 1);
  deploy(mesh, host, serviceSpec('web', 1));
  atRest(mesh, 10_000);
  const before = idsOf(mesh);
  const slot = running(host.engine)[0]!.claim.split('|')[0]!;
  killAgent(host);
  startAgent(host);
  expect(restartLocalTask(stateOf(host), slot)).toMatchObject({ code: 'BUSY', kind: 'still-starting' });
  while (!stateOf(host).local.hasInventory) runFor(mesh, 1);
  commandOk(mesh, host, { command: 'restartTask', slot });
  runFor(mesh, 10_000);
  atRest(mesh, 20_000);
  expect(idsOf(mesh)).toHaveLength(1);
  expect(idsOf(mesh)).not.toEqual(before);
});
