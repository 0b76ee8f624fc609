/**
 * A stack for scenarios of releases: a migration before an app before a proxy. The names of images say how
 * they behave.
 */

import { DEFAULT_TUNABLES } from '../../../protocol/base/config.ts';
import type { DeployResult } from '../../../protocol/base/contract/results.ts';
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import { DEPENDS_ON_LABEL } from '../../../protocol/base/formats/labels.ts';
import { listServices } from '../../../protocol/views/queries/services.ts';
import { type ImageModel, running } from '../../../sim/engine/engine.ts';
import type { Host } from '../../../sim/machine/host.ts';
import { alive, commandOk, type Mesh, type MeshOptions, stateOf } from '../../../sim/mesh/mesh.ts';
import { readyMesh } from './scenario.ts';

/**
 * `NAME:ok-5` ends with 0 after 5 s, `NAME:fail-8` with 1 after 8 s, `NAME:slow-9` is healthy after 9 s.
 * `NAME:listen-7-80-81` opens ports 80 and 81 after 7 s, and `NAME:listen-0` none.
 */
function image(name: string): Partial<ImageModel> {
  const opened = /:listen((?:-\d+)+)/.exec(name)?.[1];
  if (opened) {
    const [after = 0, ...ports] = opened.slice(1).split('-').map(Number);
    return { listens: { ports, afterMs: after * 1000 } };
  }
  const [, how, seconds] = /:(ok|fail|slow)-([\d.]+)/.exec(name) ?? [];
  const ms = Number(seconds) * 1000;
  if (how === 'slow') return { healthyMs: ms };
  return how ? { exitMs: ms, exitCode: how === 'ok' ? 0 : 1, lastLine: `${name} says why` } : {};
}

const { firstTaskMs, laterTaskMs } = DEFAULT_TUNABLES;

export const releaseMesh = (hosts = 3, more: Partial<MeshOptions> = {}): Mesh =>
  readyMesh(hosts, { image, tunables: { firstTaskMs, laterTaskMs }, ...more });

export const service = (Image: string, replicas = 1, dependsOn?: string): ServiceSpec => ({
  Name: Image.slice(0, Image.indexOf(':')),
  ...(dependsOn && { Labels: { [DEPENDS_ON_LABEL]: dependsOn } }),
  TaskTemplate: {
    ContainerSpec: { Image, ...(Image.includes('slow') && { Healthcheck: { Test: ['CMD', 'true'] } }) },
    ...(Image.startsWith('migrate') && { RestartPolicy: { Condition: 'none' } }),
  },
  Mode: { Replicated: { Replicas: replicas } },
});

export const AFTER_MIGRATION = 'migrate:service_completed_successfully';

export const shop = (migration: string, app: string, replicas = 2): ServiceSpec[] => [
  service(`app:${app}`, replicas, AFTER_MIGRATION),
  service(`migrate:${migration}`),
];

/** Changes a service as a Docker client does, whose failed update waits for its tasks and is not undone. */
export function editAsDocker(mesh: Mesh, host: Host, spec: ServiceSpec): void {
  const { id, version } = infoOf(mesh, spec.Name)!;
  commandOk(mesh, host, {
    command: 'deploy',
    stack: null,
    services: [spec],
    edit: { id, version, isRollback: false },
  });
}

export function release(
  mesh: Mesh,
  host: Host,
  services: ServiceSpec[],
  monitorMs?: number,
  stack: string | null = null,
): DeployResult[] {
  const { result } = commandOk(mesh, host, { command: 'deploy', stack, services, monitorMs });
  return (result?.ok ? result.data : []) as DeployResult[];
}

/** Images of the running containers of a service. */
export const imagesOf = (mesh: Mesh, name: string): string[] =>
  mesh.hosts
    .flatMap(({ engine }) => running(engine).map(({ name: container }) => engine.containers.get(container)))
    .flatMap((container) => container?.plan.image ?? [])
    .filter((one) => one.startsWith(`${name}:`))
    .sort();

export const infoOf = (mesh: Mesh, name: string) =>
  listServices(stateOf(alive(mesh)[0]!)).find((one) => one.name === name);
