/**
 * A task keeps its hostname with its data, and members of a quorum keep apart (rules D24, C46).
 */

import { describe, expect, it } from 'vitest';
import type { ServiceSpec } from '../../../../../protocol/base/contract/spec.ts';
import { quorumLossNotes } from '../../../../../protocol/control/whatif/quorum.ts';
import { volumeHostnames } from '../../../../../protocol/model/volumes/hostnames.ts';
import { inventory } from '../../../../../sim/engine/driver.ts';
import { die, running } from '../../../../../sim/engine/engine.ts';
import { boot, cutPower, type Host } from '../../../../../sim/machine/host.ts';
import {
  addHost,
  commandOk,
  deploy,
  type Mesh,
  runFor,
  runUntilTrue,
  serviceSpec,
  stateOf,
} from '../../../../../sim/mesh/mesh.ts';
import { AUTO, problemsAt, story } from '../../../standby/story.ts';
import { fixesText } from '../../advice.ts';
import { releaseMesh } from '../../releases.ts';
import { readyMesh } from '../../scenario.ts';

const runners = (mesh: Mesh): Host[] => mesh.hosts.filter(({ engine }) => running(engine).length > 0);
const hostnames = (mesh: Mesh) =>
  mesh.hosts.flatMap(({ engine }) => running(engine).map(({ hostname }) => hostname));
const withMounts = (Name: string, Mounts: object[], more: object = {}): ServiceSpec =>
  serviceSpec(Name, 1, { TaskTemplate: { ContainerSpec: { Image: 'db:1', Mounts, ...more } } });
const DATA = { Type: 'volume', Source: 'data', Target: '/data' };

function started(...specs: ServiceSpec[]) {
  const mesh = readyMesh(3);
  deploy(mesh, mesh.hosts[0]!, ...specs);
  runFor(mesh, 10_000);
  const home = runners(mesh)[0]!;
  return { mesh, home, other: mesh.hosts.find((host) => host !== home)! };
}

/**
 * Changes what the engine shows of the running container, as an older agent or the program would have made
 * it.
 */
function show(
  mesh: Mesh,
  { engine }: Host,
  change: (seen: ReturnType<typeof running>[number]) => object,
): void {
  for (const seen of running(engine)) Object.assign(seen, change(seen));
  inventory(engine, engine.driver!);
  runFor(mesh, 2_000);
}

describe('the hostname of a task with a volume', () => {
  it("is Docker's own if a running container has that, and follows a crash, a reboot and a failover", () => {
    const { mesh, primary, standbyHost } = story(3, AUTO);
    expect(hostnames(mesh)).toEqual([expect.stringMatching(/^[0-9a-f]{12}$/)]);
    show(mesh, primary, ({ id }) => ({ hostname: id }));
    const adopted = hostnames(mesh);
    expect(volumeHostnames(stateOf(standbyHost), 'data')).toEqual([['db.1', adopted[0]]]);
    for (const mishap of [
      () => die(primary.engine, running(primary.engine)[0]!.name, 1),
      () => [cutPower(primary), boot(primary)],
      () => cutPower(primary),
    ]) {
      mishap();
      runFor(mesh, 30_000);
      expect(hostnames(mesh)).toEqual(adopted);
    }
    expect(runners(mesh).map(({ name }) => name)).toEqual([standbyHost.name]);
  });

  it('differs for tasks that share the volume, and outlives a new name of the service', () => {
    expect(new Set(hostnames(started(withMounts('a', [DATA]), withMounts('b', [DATA])).mesh)).size).toBe(2);
    const { mesh, home } = started(withMounts('a', [DATA]));
    const before = hostnames(mesh);
    commandOk(mesh, home, { command: 'removeServices', services: ['a'] });
    deploy(mesh, home, withMounts('b', [DATA]));
    runFor(mesh, 20_000);
    expect(hostnames(mesh)).toEqual(before);
  });

  it('is not taken from a container of an earlier version that lacks the volume', () => {
    const mesh = releaseMesh();
    const home = mesh.hosts[0]!;
    deploy(mesh, home, withMounts('db', []));
    runFor(mesh, 20_000);
    const unplaceable = withMounts('db', [DATA]);
    unplaceable.UpdateConfig = { FailureAction: 'pause' };
    unplaceable.TaskTemplate.Resources = { Reservations: { MemoryBytes: 2 ** 50 } };
    deploy(mesh, home, withMounts('db', [], { Image: 'db:2' }));
    runUntilTrue(mesh, 10_000, () => hostnames(mesh).length === 2);
    deploy(mesh, home, unplaceable);
    runFor(mesh, 70_000);
    expect(hostnames(mesh)).toHaveLength(2);
    expect(volumeHostnames(stateOf(home), 'data')).toEqual([]);
  });

  it.each([
    ['a hostname', withMounts('db', [DATA], { Hostname: 'mine' }), 'mine'],
    [
      "Docker's socket",
      withMounts('db', [DATA, { Type: 'bind', Source: '/var/run/docker.sock', Target: '/s' }]),
      undefined,
    ],
    ['a volume that it only reads', withMounts('db', [{ ...DATA, ReadOnly: true }]), undefined],
  ])('is left alone with %s', (_, spec, hostname) => {
    const { home } = started(spec);
    expect([...home.engine.containers.values()].map(({ plan }) => plan.options.Hostname)).toEqual([hostname]);
  });
});

it('the advice for a host that has joined again is to use its data', () => {
  const { mesh, home, other } = started(withMounts('db', [DATA]));
  cutPower(home);
  runFor(mesh, 10_000);
  commandOk(mesh, other, { command: 'removeHost', host: home.id });
  const again = addHost(mesh, other);
  runFor(mesh, 3_000);
  stateOf(again).facts.name = home.name;
  again.agent?.loop.post({ kind: 'address', address: again.address });
  runFor(mesh, 15_000);
  expect(fixesText(problemsAt(other, 'waits-for-data')[0])).toMatch(
    new RegExp(
      `^\`shoal volume use data ${home.name}\` continues with the data of ${home.name}, which has joined again(?!.*forget)`,
    ),
  );
});

describe('services of one stack with the same image', () => {
  const member = (name: string, Args: string[], task: object = {}): ServiceSpec =>
    serviceSpec(`q_${name}`, 1, {
      TaskTemplate: {
        ContainerSpec: { Image: 'redis:7', Args, Mounts: [{ ...DATA, Source: name }] },
        ...task,
      },
    });
  const onEach = (mesh: Mesh, word: string): number[] =>
    mesh.hosts.map(({ engine }) => running(engine).filter(({ name }) => name.includes(word)).length);

  it.each([1, 2, 3])('keep apart on hosts with uneven loads, seed %i', (seed) => {
    const mesh = readyMesh(3, { seed });
    const Placement = { Constraints: ['node.hostname!=h2'] };
    deploy(
      mesh,
      mesh.hosts[0]!,
      serviceSpec('busy', 8, { TaskTemplate: { ContainerSpec: { Image: 'web:1' }, Placement } }),
    );
    runFor(mesh, 5_000);
    const services = [1, 2, 3].flatMap((n) => [
      member(`sentinel${n}`, ['--sentinel']),
      member(`redis${n}`, [`--name=${n}`]),
    ]);
    commandOk(mesh, mesh.hosts[0]!, { command: 'deploy', stack: 'q', services });
    runFor(mesh, 10_000);
    expect([onEach(mesh, 'sentinel'), onEach(mesh, 'redis')]).toEqual([
      [1, 1, 1],
      [1, 1, 1],
    ]);
  });

  it('get a note from whatif if one host has most of them', () => {
    const mesh = readyMesh(2);
    const services = ['h1', 'h1', 'h2'].map((host, n) =>
      member(`s${n}`, [], { Placement: { Constraints: [`node.hostname==${host}`] } }),
    );
    commandOk(mesh, mesh.hosts[0]!, { command: 'deploy', stack: 'q', services });
    runFor(mesh, 10_000);
    expect(mesh.hosts.map(({ id }) => quorumLossNotes(stateOf(mesh.hosts[0]!), [id]))).toEqual([
      [expect.stringContaining('2 of the 3 tasks of q_s0, q_s1, q_s2')],
      [],
    ]);
  });
});
