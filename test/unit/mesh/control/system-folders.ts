/** A mesh whose hosts have folders, and a client that deploys a project from one of them. */

import type { DeployResult } from '../../../../protocol/base/contract/results.ts';
import type { ServiceSpec } from '../../../../protocol/base/contract/spec.ts';
import { DATA_FOLDERS_LABEL, SERVICE_NAME_LABEL } from '../../../../protocol/base/formats/labels.ts';
import type { DeployCommand } from '../../../../protocol/base/input.ts';
import { checkedMountsOf, hostPathOf } from '../../../../protocol/model/services/options/mounts.ts';
import { withSpecLabels } from '../../../../protocol/model/services/write.ts';
import { runningPlans } from '../../../../sim/engine/writers.ts';
import { command, type Mesh, type MeshOptions, runFor, runUntilTrue } from '../../../../sim/mesh/mesh.ts';
import { withFindings } from '../../../../sim/workload/search.ts';
import { hostOf } from '../scenario.ts';
import { storeServices } from '../stored-rows.ts';
import { spec, usersMesh } from '../users.ts';

export const DATABASE = '/var/lib/postgresql/data';

interface Settings {
  replicas?: number;
  host?: string | null;
  image?: string;
  Labels?: Record<string, string>;
}

/**
 * A mount is `SOURCE`, `SOURCE:ro` or `SOURCE:TARGET`. The service has a port, so its updates start first.
 */
export function mounting(name: string, mounts: string[], settings: Settings = {}): ServiceSpec {
  const { replicas = 1, host, image = 'web:1', Labels } = settings;
  const Mounts = mounts.map((word, at) => {
    const [Source = '', rest = ''] = word.split(':');
    const Target = rest.startsWith('/') ? rest : `/in${at}`;
    return { Type: Source.startsWith('/') ? 'bind' : 'volume', Source, Target, ReadOnly: rest === 'ro' };
  });
  const rest = { Labels, Mode: { Replicated: { Replicas: replicas } } };
  const service = spec(name, { Image: image, Mounts }, rest);
  if (host) service.TaskTemplate.Placement = { Constraints: [`node.hostname==${host}`] };
  return service;
}

/** The host of each running container of a service. */
export const hostsOf = ({ hosts }: Mesh, service: string): string[] =>
  hosts.flatMap(({ name: host, engine }) =>
    runningPlans(engine).flatMap(({ labels }) => (labels[SERVICE_NAME_LABEL] === service ? host : [])),
  );

export function foldersMesh(hosts: number, options: Partial<MeshOptions> = {}, project = '/srv/wiki') {
  const users = usersMesh(hosts, options);
  const { mesh } = users;
  const emptyPaths = new Set<string>();
  const disks = {
    put(path: string, names: string[], content: 'empty' | 'filled'): void {
      if (content === 'empty') emptyPaths.add(path);
      for (const { name, engine } of mesh.hosts)
        if (names.includes(name)) engine.volumes.set(path, 1);
        else engine.lacks.add(`path:${path}`);
    },
  };
  function deploy(
    services: ServiceSpec[],
    { via = 1, ...more }: Partial<DeployCommand> & { via?: number } = {},
  ) {
    const paths = services.flatMap(({ TaskTemplate }) => checkedMountsOf(TaskTemplate).map(hostPathOf));
    const own = paths.filter((path) => path?.startsWith(`${project}/`));
    const checkout = Object.fromEntries(own.map((path) => [path, path?.replace(project, '.')]));
    const asked: DeployCommand = { command: 'deploy', stack: 'wiki', services, checkout, ...more };
    const wanted = withFindings(mesh, hostOf(mesh, via), asked) as DeployCommand;
    if (wanted.volumes) {
      const found = Object.entries(wanted.volumes.found);
      wanted.volumes.empty = Object.fromEntries(found.filter(([path]) => emptyPaths.has(path)));
    }
    const answer = command(mesh, hostOf(mesh, via), wanted);
    runUntilTrue(mesh, 5_000, () => answer.result !== null);
    runFor(mesh, 20_000);
    const { result } = answer;
    const results = (result?.ok ? result.data : []) as DeployResult[];
    return { refusal: result?.ok ? '' : JSON.stringify(result), results };
  }
  /** Stores services as 0.7 did, without a list of their data folders. */
  function storeUnlisted(services: ServiceSpec[]): void {
    storeServices(hostOf(mesh, 1), { command: 'deploy', stack: 'wiki', services, confirm: 'all' }, (stored) =>
      withSpecLabels(stored, { [DATA_FOLDERS_LABEL]: undefined }),
    );
    runFor(mesh, 20_000);
  }
  return { ...users, disks, deploy, storeUnlisted };
}
