/**
 * A host is about to stop containers because of an outdated view. They run on, and none is started beside
 * them.
 */
import { expect, it } from 'vitest';
import { claimsOfHost } from '../../../../protocol/membership/verdict/endpoints.ts';
import { CLAIM_PHASE } from '../../../../protocol/rows/records/claim.ts';
import { rename } from '../../../../sim/engine/engine.ts';
import { keepSnapshot, restoreSnapshot, wipe } from '../../../../sim/machine/disk.ts';
import { killAgent, startAgent } from '../../../../sim/machine/host.ts';
import {
  commandOk,
  deploy,
  heal,
  runFor,
  runUntilTrue,
  serviceSpec,
  split,
  stateOf,
} from '../../../../sim/mesh/mesh.ts';
import { atRest, claimsOf, hostOf, idsOf, readyMesh, runningOn } from '../scenario.ts';

it.each([7, 9])(
  'replacements yield to the original containers of a host that has lost its store (seed %i)',
  (seed) => {
    const mesh = readyMesh(3, { seed });
    deploy(mesh, hostOf(mesh, 1), serviceSpec('web', 6));
    atRest(mesh, 5_000);
    const before = idsOf(mesh);
    const [lost, ...others] = mesh.hosts;
    split(mesh, [lost!], others);
    killAgent(lost!);
    wipe(lost!.disk);
    startAgent(lost!);
    runUntilTrue(mesh, 30_000, () => others.flatMap(runningOn).length === 6);
    heal(mesh);
    atRest(mesh, 20_000);
    expect(idsOf(mesh)).toEqual(before);
  },
);

it('a host with an old store lets the newest version keep the host port', () => {
  const mesh = readyMesh(2);
  const host = hostOf(mesh, 2);
  const update = (image: string): void => {
    deploy(mesh, hostOf(mesh, 1), {
      ...serviceSpec('gate', 0, { TaskTemplate: { ContainerSpec: { Image: image } }, Mode: { Global: {} } }),
      EndpointSpec: { Ports: [{ TargetPort: 80, PublishedPort: 8080, PublishMode: 'host' }] },
    });
  };
  update('web:1');
  atRest(mesh, 5_000);
  update('web:2');
  const isTaken = (): boolean =>
    claimsOfHost(stateOf(host), host.id).some(
      ({ body }) => body.image === 'web:2' && body.run === CLAIM_PHASE.started && body.container === null,
    );
  for (let ms = 0; !isTaken() && ms < 10_000; ms++) runFor(mesh, 1);
  expect(isTaken()).toBe(true);
  keepSnapshot(host.disk);
  atRest(mesh, 10_000);
  update('web:3');
  atRest(mesh, 20_000);
  const before = idsOf(mesh);
  split(mesh, [host], [hostOf(mesh, 1)]);
  killAgent(host);
  restoreSnapshot(host.disk);
  startAgent(host);
  // Wait long enough to pull the image, but not until the host acts alone.
  runFor(mesh, 1_000);
  heal(mesh);
  atRest(mesh, 20_000);
  expect(idsOf(mesh)).toEqual(before);
});

it('two containers of one claim both end with it', () => {
  const mesh = readyMesh(1);
  const host = hostOf(mesh, 1);
  deploy(mesh, host, serviceSpec('web', 1));
  atRest(mesh, 5_000);
  const [container] = host.engine.containers.values();
  const { seen } = container!;
  host.engine.containers.set('second', { ...container!, seen: { ...seen, id: 'second', name: 'second' } });
  // Renaming makes the agent list its containers.
  rename(host.engine, 'second', 'web.second');
  runFor(mesh, 500);
  commandOk(mesh, host, { command: 'setAvailability', host: host.name, availability: 'drain' });
  runUntilTrue(mesh, 20_000, () => runningOn(host).length === 0);
  expect(claimsOf(host)).toEqual([expect.objectContaining({ run: CLAIM_PHASE.released, term: 0 })]);
});
