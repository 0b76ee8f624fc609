/** No task waits for ever for a service that was removed or stopped (rule C25). */

import { describe, expect, it } from 'vitest';
import { boot, cutPower, killAgent, startAgent } from '../../../../sim/machine/host.ts';
import { type Mesh, runFor } from '../../../../sim/mesh/mesh.ts';
import { releaseMesh } from '../releases.ts';
import { begin, containersOf, needs, order, service } from '../whole/stack.ts';

const image = (name: string) => ({ healthyMs: name === 'db:sick' ? 600_000 : 3_000 });
const images = (mesh: Mesh): string[] => containersOf(mesh).map(({ plan }) => plan.image);

function db(tag: string, host = 'h2') {
  const ContainerSpec = { Image: `db:${tag}`, Healthcheck: { Test: ['CMD', 'ask'] } };
  const Placement = { Constraints: [`node.hostname==${host}`] };
  return service(`db:${tag}`, undefined, { TaskTemplate: { ContainerSpec, Placement } });
}
const web = (tag: string) =>
  service(`web:${tag}`, undefined, {
    ...needs('db', 'service_healthy'),
    TaskTemplate: {
      ContainerSpec: { Image: `web:${tag}` },
      Placement: { Constraints: ['node.hostname==h1'] },
    },
  });

function deployed(mesh: Mesh): Mesh {
  begin(mesh, [db('one'), web('one')]);
  runFor(mesh, 30_000);
  return mesh;
}

const WAITS: Record<string, (mesh: Mesh) => void> = {
  'in its first deploy': (mesh) => begin(mesh, [db('sick'), web('one')]),
  'after a power cut'(mesh) {
    for (const host of deployed(mesh).hosts) cutPower(host);
    boot(mesh.hosts[0]!);
  },
};

describe.each([false, true])('if the agent restarts (%s)', (restarts) => {
  it.each(Object.keys(WAITS))('a task that waits %s starts once its dependency is removed', (name) => {
    const mesh = releaseMesh(2, { image });
    WAITS[name]!(mesh);
    runFor(mesh, 30_000);
    expect(images(mesh)).not.toContain('web:one');
    order(mesh, { command: 'removeServices', services: ['s_db'] });
    if (restarts) killAgent(mesh.hosts[0]!);
    if (restarts) startAgent(mesh.hosts[0]!);
    runFor(mesh, 45_000);
    expect(images(mesh)).toEqual(['web:one']);
  });
});

it('a service runs on, and returns from a power cut, if the dependency of its waiting release is removed', () => {
  const mesh = deployed(releaseMesh(2, { image }));
  begin(mesh, [db('sick'), web('two')]);
  runFor(mesh, 5_000);
  order(mesh, { command: 'removeServices', services: ['s_db'] });
  runFor(mesh, 90_000);
  const before = images(mesh);
  expect(before).toEqual([expect.stringMatching(/^web/)]);
  cutPower(mesh.hosts[0]!);
  boot(mesh.hosts[0]!);
  runFor(mesh, 30_000);
  expect(images(mesh)).toEqual(before);
});

it('a task returns from a power cut although a dependency is stopped, and a stack still starts in order', () => {
  const mesh = deployed(releaseMesh(2, { image }));
  order(mesh, { command: 'stop', names: ['s_db'] });
  runFor(mesh, 15_000);
  cutPower(mesh.hosts[0]!);
  boot(mesh.hosts[0]!);
  runFor(mesh, 30_000);
  expect(images(mesh)).toEqual(['web:one']);
  order(mesh, { command: 'stop', names: ['s'] });
  runFor(mesh, 15_000);
  order(mesh, { command: 'start', names: ['s'] });
  runFor(mesh, 1_000);
  expect(images(mesh)).toEqual(['db:one']);
});
