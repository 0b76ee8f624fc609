import { expect, it } from 'vitest';
import { deploy, runFor, serviceSpec } from '../../../../sim/mesh/mesh.ts';
import { atRest, hostOf, idsOf, readyMesh } from '../scenario.ts';

const PORT = 8080;

/** longest pause between two tries */
const BACK_OFF_MS = 60_000;

it('a global service starts on a host within a minute after its port has become free', () => {
  const mesh = readyMesh(3);
  const { foreign } = hostOf(mesh, 2).engine;
  foreign.set('nginx', [PORT]);
  const ports = [{ TargetPort: 80, PublishedPort: PORT, PublishMode: 'host' as const }];
  deploy(
    mesh,
    hostOf(mesh, 1),
    serviceSpec('gate', 0, { Mode: { Global: {} }, EndpointSpec: { Ports: ports } }),
  );
  runFor(mesh, 70_000);
  expect(idsOf(mesh)).toHaveLength(2);
  foreign.delete('nginx');
  expect(atRest(mesh, 100_000)).toBeLessThan(BACK_OFF_MS + 5_000);
  expect(idsOf(mesh)).toHaveLength(3);
});
