/** A host that starts many tasks of a service writes their claims together (rule C45). */
import { describe, expect, it } from 'vitest';
import type { ServiceSpec } from '../../../../protocol/base/contract/spec.ts';
import { die, running, takeAway } from '../../../../sim/engine/engine.ts';
import type { Host } from '../../../../sim/machine/host.ts';
import {
  commandOk,
  deploy,
  type Mesh,
  runFor,
  runUntilTrue,
  serviceSpec,
  stateOf,
} from '../../../../sim/mesh/mesh.ts';
import { atRest, claimsOf, hostOf, idsOf, readyMesh } from '../scenario.ts';

const REPLICAS = 60;
const VOLUME = { Type: 'volume', Source: 'data-{{.Task.Slot}}', Target: '/data' } as const;
/** The starts end one after the other, within four seconds. */
const slowMesh = (): Mesh => readyMesh(3, { image: () => ({ startMs: 10_000 }) });

const zoneOf = (host: Host) => [...(host.agent?.process.zone.services.values() ?? [])][0];
const named = (host: Host): number => zoneOf(host)?.tasks.length ?? 0;
const sent = (mesh: Mesh, what: string): number => mesh.net.sent.get(what) ?? 0;

/** Running containers that no claim names yet. */
function gatheredOn(host: Host) {
  const { work, containers } = stateOf(host).local;
  return [...containers.values()].filter(({ claim }) => work.get(claim)?.phase === 'starting');
}

function gathering(): { mesh: Mesh; host: Host; name: string } {
  const mesh = slowMesh();
  const host = hostOf(mesh, 2);
  deploy(mesh, hostOf(mesh, 1), serviceSpec('web', REPLICAS));
  runUntilTrue(mesh, 15_000, () => gatheredOn(host).length > 0);
  return { mesh, host, name: gatheredOn(host)[0]!.name };
}

describe('many tasks of one service that start', () => {
  it('cost a few messages a second, no repair and no fast ticks', () => {
    const mesh = slowMesh();
    runFor(mesh, 30_000);
    deploy(mesh, hostOf(mesh, 1), serviceSpec('web', REPLICAS));
    runFor(mesh, 5_000);
    const [rows, repairs] = [sent(mesh, 'rows'), sent(mesh, 'buckets')];
    runUntilTrue(mesh, 10_000, () => {
      for (const host of mesh.hosts) expect(stateOf(host).pace.isResting).toBe(true);
      return mesh.hosts.every((host) => named(host) === REPLICAS);
    });
    // Each of three hosts sends two others its first task, its last, and a message a second.
    expect(sent(mesh, 'rows') - rows).toBeLessThanOrEqual(3 * 2 * 7);
    expect(sent(mesh, 'buckets')).toBe(repairs);
  });

  it('are named everywhere within a second, the first and the last at once', () => {
    const mesh = slowMesh();
    deploy(mesh, hostOf(mesh, 1), serviceSpec('web', REPLICAS));
    const leastNamed = (): number => Math.min(...mesh.hosts.map(named));
    runUntilTrue(mesh, 15_000, () => idsOf(mesh).length > 0);
    runUntilTrue(mesh, 100, () => leastNamed() > 0);
    const counts: number[] = [];
    while (idsOf(mesh).length < REPLICAS) {
      counts.push(idsOf(mesh).length);
      runFor(mesh, 50);
      expect(leastNamed()).toBeGreaterThanOrEqual(counts.at(-24) ?? 0);
    }
    runUntilTrue(mesh, 100, () => leastNamed() === REPLICAS);
  });

  it('are known to the DNS of their own host at once', () => {
    const { host } = gathering();
    expect(zoneOf(host)?.clients?.map(([address]) => address)).toEqual(
      expect.arrayContaining(gatheredOn(host).map(({ address }) => address)),
    );
  });

  it.each<[string, Partial<ServiceSpec>]>([
    ['are a job', { Mode: { ReplicatedJob: { MaxConcurrent: 12, TotalCompletions: 12 } } }],
    [
      'may finish',
      { TaskTemplate: { ContainerSpec: { Image: 'web:1' }, RestartPolicy: { Condition: 'none' } } },
    ],
    ['have volumes', { TaskTemplate: { ContainerSpec: { Image: 'web:1', Mounts: [VOLUME] } } }],
  ])('do not wait for each other if they %s', (_, over) => {
    const mesh = slowMesh();
    deploy(mesh, hostOf(mesh, 1), serviceSpec('web', 12, over));
    runUntilTrue(mesh, 30_000, () => {
      expect(mesh.hosts.flatMap(gatheredOn)).toEqual([]);
      return idsOf(mesh).length === 12;
    });
  });

  it('do not wait for each other in an update', () => {
    const mesh = slowMesh();
    const UpdateConfig = { Parallelism: 0, Order: 'start-first' } as const;
    deploy(mesh, hostOf(mesh, 1), serviceSpec('web', 12, { UpdateConfig }));
    atRest(mesh, 20_000);
    const TaskTemplate = { ContainerSpec: { Image: 'web:2' } };
    deploy(mesh, hostOf(mesh, 1), serviceSpec('web', 12, { UpdateConfig, TaskTemplate }));
    const all = () => mesh.hosts.flatMap(({ engine }) => [...engine.containers.values()]);
    runUntilTrue(mesh, 30_000, () => {
      expect(mesh.hosts.flatMap(gatheredOn)).toEqual([]);
      return all().every(({ plan, seen }) => plan.image === 'web:2' || seen.state !== 'running');
    });
  });
});

describe('a container whose claim is not written yet', () => {
  it.each([
    ['ends', (host: Host, name: string) => die(host.engine, name, 1)],
    ['is removed', (host: Host, name: string) => takeAway(host.engine, name)],
  ])('is replaced if it %s', (_, end) => {
    const { mesh, host, name } = gathering();
    end(host, name);
    atRest(mesh, 40_000);
    expect(idsOf(mesh)).toHaveLength(REPLICAS);
  });

  it('is stopped if its slot is scaled away', () => {
    const { mesh, host } = gathering();
    commandOk(mesh, host, { command: 'scale', service: 'web', replicas: 0 });
    atRest(mesh, 40_000);
    expect(running(host.engine)).toEqual([]);
    expect(claimsOf(host).filter(({ run }) => run >= 0)).toEqual([]);
  });
});
