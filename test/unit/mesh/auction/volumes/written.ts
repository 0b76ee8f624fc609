/** Tasks with anonymous volumes, and what their programs write. */
import type { ServiceSpec } from '../../../../../protocol/base/contract/spec.ts';
import type { AnonymousVolume } from '../../../../../protocol/base/engine.ts';
import { inventory } from '../../../../../sim/engine/driver.ts';
import { running } from '../../../../../sim/engine/engine.ts';
import type { Host } from '../../../../../sim/machine/host.ts';
import { deploy, type Mesh, runFor, serviceSpec } from '../../../../../sim/mesh/mesh.ts';
import { readyMesh } from '../../scenario.ts';

export const runners = (mesh: Mesh): Host[] => mesh.hosts.filter(({ engine }) => running(engine).length > 0);

export const volumesInUse = (mesh: Mesh): string[] =>
  mesh.hosts.flatMap(({ engine }) =>
    running(engine).flatMap(({ unnamed = [] }) => unnamed.map(({ volume }) => volume)),
  );

export const storeWith = (Mounts: object[], replicas = 1, Image = 'db:1'): ServiceSpec =>
  serviceSpec('db', replicas, { TaskTemplate: { ContainerSpec: { Image, Mounts } } });

export const anonymousAt = (Target: string, isData?: boolean) => ({
  Type: 'volume',
  Target,
  ...(isData !== undefined && { VolumeOptions: { Labels: { 'shoal.data': String(isData) } } }),
});

/** Changes what all engines show of the anonymous volumes of running containers. */
export function fill(mesh: Mesh, facts: Partial<AnonymousVolume> = { holds: 'files' }): void {
  for (const { engine } of runners(mesh)) {
    for (const { unnamed = [] } of running(engine)) for (const one of unnamed) Object.assign(one, facts);
    inventory(engine, engine.driver!);
  }
  runFor(mesh, 2_000);
}

export function filled(spec: ServiceSpec, facts?: Partial<AnonymousVolume>, mesh = readyMesh(3)) {
  deploy(mesh, mesh.hosts[0]!, spec);
  runFor(mesh, 10_000);
  fill(mesh, facts);
  const home = runners(mesh)[0]!;
  return { mesh, home, other: mesh.hosts.find((host) => host !== home)!, volumes: volumesInUse(mesh) };
}

export const ONLY_SEEDED = { holds: 'nothing', isSeeded: true, isKept: false } as const;

/** The engines show the volumes with only their image's files from each container's start. */
export function onlySeeded(spec: ServiceSpec) {
  const mesh = readyMesh(3);
  for (const { engine } of mesh.hosts) {
    const add = engine.containers.set.bind(engine.containers);
    engine.containers.set = (name, container) => {
      for (const one of container.seen.unnamed ?? []) Object.assign(one, ONLY_SEEDED);
      return add(name, container);
    };
  }
  return filled(spec, ONLY_SEEDED, mesh);
}
