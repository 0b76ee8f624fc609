/** The events about a lost host say who has reported it, and why its tasks have moved. */
import { expect, it } from 'vitest';
import { cutPower } from '../../../../sim/machine/host.ts';
import { deploy, serviceSpec } from '../../../../sim/mesh/mesh.ts';
import { atRest, hostOf, readyMesh } from '../scenario.ts';

it('a failed host is the cause of the move of its task', () => {
  const mesh = readyMesh(2);
  deploy(mesh, hostOf(mesh, 1), serviceSpec('web', 2));
  atRest(mesh, 10_000);
  cutPower(hostOf(mesh, 2));
  atRest(mesh, 60_000);
  const events = hostOf(mesh, 1).agent?.process.events ?? [];
  const told = (kind: string): string => JSON.stringify(events.filter((event) => event.kind === kind));
  expect(told('host.failed')).toContain('unreachable, as reported by h1');
  expect(told('task.moved')).toContain('h2 failed');
});
