/** The last ended containers of each slot stay on their host, so that their output can be read. */

import { describe, expect, it } from 'vitest';
import { ownEndedContainers } from '../../../../agent/between/calls/ended.ts';
import type { ObservedContainer } from '../../../../protocol/base/engine.ts';
import { splitClaimId } from '../../../../protocol/base/slot.ts';
import { claimsOfHost } from '../../../../protocol/membership/verdict/endpoints.ts';
import { endedContainers, unreachableTaskHosts } from '../../../../protocol/views/queries/ended.ts';
import { serviceTasks } from '../../../../protocol/views/queries/tasks.ts';
import { restart, running } from '../../../../sim/engine/engine.ts';
import { cutPower, type Host, killAgent, startAgent } from '../../../../sim/machine/host.ts';
import {
  commandOk,
  deploy,
  type Mesh,
  runFor,
  runUntilTrue,
  serviceSpec,
  stateOf,
} from '../../../../sim/mesh/mesh.ts';
import { atRest, hostOf, readyMesh } from '../scenario.ts';

const ended = ({ engine }: Host): ObservedContainer[] =>
  [...engine.containers.values()].map(({ seen }) => seen).filter(({ state }) => state !== 'running');
const namesOf = (containers: ObservedContainer[]): string[] => containers.map(({ name }) => name);

/** Makes a mesh of one host and one task, whose first container has ended and is kept. */
function meshAfterRestart(): { mesh: Mesh; host: Host; first: string } {
  const mesh = readyMesh(1);
  const host = hostOf(mesh, 1);
  deploy(mesh, host, serviceSpec('web', 1));
  atRest(mesh, 10_000);
  return { mesh, host, first: renew(mesh, host) };
}

/** Gives the task a new container, and returns the name of the old one. */
function renew(mesh: Mesh, host: Host): string {
  const { name, claim } = running(host.engine)[0]!;
  commandOk(mesh, host, { command: 'restartTask', slot: splitClaimId(claim).slot });
  runUntilTrue(mesh, 60_000, () => running(host.engine).every((seen) => seen.name !== name));
  atRest(mesh, 30_000);
  return name;
}

it('only the last five ended containers of a slot stay', () => {
  const { mesh, host, first } = meshAfterRestart();
  expect(namesOf(ended(host))).toEqual([first]);
  const later = Array.from({ length: 5 }, () => {
    runFor(mesh, 120_000);
    return renew(mesh, host);
  });
  expect(namesOf(ended(host))).toEqual(later);
  const [service = ''] = stateOf(host).services.keys();
  expect(endedContainers(stateOf(host), service)).toMatchObject(
    later.map((container) => ({ container, slot: `${service}.1` })),
  );
});

it('a container that an update has stopped stays too', () => {
  const { mesh, host } = meshAfterRestart();
  const [{ name } = { name: '' }] = running(host.engine);
  deploy(mesh, host, serviceSpec('web', 1, { TaskTemplate: { ContainerSpec: { Image: 'web:2' } } }));
  runUntilTrue(mesh, 30_000, () => running(host.engine).every((seen) => seen.name !== name));
  atRest(mesh, 30_000);
  expect(ended(host)).toMatchObject([{ exitCode: 143 }, { name, exitCode: 143 }]);
});

it('an ended container survives restarts of the agent and of the engine', () => {
  const { mesh, host, first } = meshAfterRestart();
  killAgent(host);
  runFor(mesh, 1_000);
  startAgent(host);
  atRest(mesh, 30_000);
  expect(namesOf(ended(host))).toEqual([first]);
  const [{ name } = { name: '' }] = running(host.engine);
  restart(host.engine, 'another-engine');
  atRest(mesh, 60_000);
  expect(namesOf(running(host.engine))).toEqual([name]);
  expect(namesOf(ended(host))).toEqual([first]);
});

it('an agent that is asked before its engine has listed the containers still names the ended one', async () => {
  const { mesh, host, first } = meshAfterRestart();
  const [service = ''] = stateOf(host).services.keys();
  killAgent(host);
  startAgent(host);
  expect(stateOf(host).local.hasInventory).toBe(false);
  const asked = ownEndedContainers((query) => query(stateOf(host)), service, new AbortController().signal);
  atRest(mesh, 30_000);
  expect(await asked).toMatchObject([{ container: first }]);
});

describe('an ended container is removed', () => {
  it('with its service', () => {
    const { mesh, host } = meshAfterRestart();
    commandOk(mesh, host, { command: 'removeServices', services: ['web'] });
    atRest(mesh, 30_000);
    expect(host.engine.containers.size).toBe(0);
  });

  it('when the disk fills up, and later ones are not kept either', () => {
    const { mesh, host, first } = meshAfterRestart();
    const fill = (usedBytes: number): void =>
      host.agent?.loop.post({
        kind: 'load',
        cpuMille: 0,
        memoryMille: 0,
        disks: [{ usedBytes, freeBytes: 100 - usedBytes }],
      });
    fill(79);
    atRest(mesh, 10_000);
    expect(namesOf(ended(host))).toEqual([first]);
    fill(80);
    runUntilTrue(mesh, 10_000, () => ended(host).length === 0);
    renew(mesh, host);
    runUntilTrue(mesh, 10_000, () => ended(host).length === 0);
  });
});

it('a job that ends at once still names its container, and keeps its output to itself', () => {
  const mesh = readyMesh(1, { image: () => ({ exitMs: 0, exitCode: 0, lastLine: 'migrated' }) });
  const host = hostOf(mesh, 1);
  const RestartPolicy = { Condition: 'none' as const };
  deploy(
    mesh,
    host,
    serviceSpec('job', 12, { TaskTemplate: { ContainerSpec: { Image: 'job' }, RestartPolicy } }),
  );
  const claims = () => claimsOfHost(stateOf(host), host.id).filter(({ body }) => body.finished);
  runUntilTrue(mesh, 30_000, () => claims().length === 12);
  runFor(mesh, 5_000);
  const ids = claims().map(({ body }) => body.containerId);
  expect(ids.toSorted()).toEqual(
    ended(host)
      .map(({ id }) => id)
      .toSorted(),
  );
  expect(ids).toHaveLength(12);
  expect(JSON.stringify(claims().map(({ body }) => body))).not.toContain('migrated');
});

it.each([
  {
    what: 'a container that ended',
    image: { exitMs: 3_000, exitCode: 3, lastLine: 'no database' },
    output: 'no database',
  },
  {
    what: 'a failing health check',
    image: { healthyMs: null, probe: 'no route to db' },
    output: 'no route to db',
  },
])('every host shows the last output of $what', ({ image, output }) => {
  const mesh = readyMesh(2, { image: () => image });
  const Healthcheck = 'healthyMs' in image ? { Test: ['CMD', 'true'] } : undefined;
  deploy(
    mesh,
    hostOf(mesh, 1),
    serviceSpec('web', 1, { TaskTemplate: { ContainerSpec: { Image: 'web', Healthcheck } } }),
  );
  const messages = () =>
    mesh.hosts.map((host) => {
      const state = stateOf(host);
      return (
        [...state.services.values()].flatMap((service) => serviceTasks(state, service))[0]?.message ?? ''
      );
    });
  runUntilTrue(mesh, 60_000, () => messages().every((message) => message.includes(`: ${output}`)));
});

it("a failed host counts as the holder of its own tasks' output, and of no others", () => {
  const mesh = readyMesh(3);
  const host = hostOf(mesh, 1);
  deploy(mesh, host, serviceSpec('web', 3));
  atRest(mesh, 10_000);
  const state = stateOf(host);
  const [service = ''] = state.services.keys();
  const slots = ['1', '2', '3'];
  const away = (): string[] => slots.filter((slot) => unreachableTaskHosts(state, service, slot).length > 0);
  expect(away()).toEqual([]);
  const lost = hostOf(mesh, 3);
  const { self } = stateOf(lost);
  const [{ claim } = { claim: '' }] = running(lost.engine);
  cutPower(lost);
  atRest(mesh, 30_000);
  expect(unreachableTaskHosts(state, service, null)).toEqual([self]);
  expect(slots.filter((slot) => claim.startsWith(`${service}.${slot}`))).toEqual(away());
});
