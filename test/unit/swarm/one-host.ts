/** A host in virtual time, to which `shoal deploy` and `docker stack deploy` give services. */

import { parseAddressRange } from '../../../protocol/base/addresses/range.ts';
import type { DeployResult } from '../../../protocol/base/contract/api.ts';
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import type { Command, DeployCommand } from '../../../protocol/base/input.ts';
import { isFailure } from '../../../protocol/model/services/find.ts';
import { dropUnknownKeys, SERVICE_BODY_KEYS } from '../../../protocol/views/swarm/api-keys.ts';
import {
  isOfStackDeploy,
  keptSettingWords,
  mergeDockerClientSpec,
  parseDockerClientSpec,
} from '../../../protocol/views/swarm/given-spec.ts';
import { fromGoJson } from '../../../protocol/views/swarm/go-json.ts';
import { swarmNetworks } from '../../../protocol/views/swarm/networks.ts';
import { swarmService } from '../../../protocol/views/swarm/services.ts';
import { commandOk, runFor, stateOf } from '../../../sim/mesh/mesh.ts';
import { load } from '../compose/load-text.ts';
import { hostOf, readyMesh } from '../mesh/scenario.ts';

const env = { HOME: '/root', CALLER: 'from the caller', EMPTY: '' };

export function oneHost() {
  const mesh = readyMesh(1, { range: parseAddressRange('10.208.0.0/12')! });
  const host = hostOf(mesh, 1);
  runFor(mesh, 5_000);
  const services = () => [...stateOf(host).services.values()];
  const run = (command: Command): DeployResult[] => Object(commandOk(mesh, host, command).result).data;
  const byShoal = (text: string, more: Partial<DeployCommand> = {}) =>
    run({
      ...more,
      command: 'deploy',
      stack: 'st',
      services: load(text, { env }).services,
    });
  function receive(posted: ServiceSpec) {
    for (const { Target: name } of (posted.TaskTemplate['Networks'] ?? []) as { Target: string }[]) {
      const network = { name, labels: {}, isInternal: false, isAttachable: false };
      if (!swarmNetworks(stateOf(host)).some(({ Name }) => Name === name))
        commandOk(mesh, host, { command: 'createNetwork', network });
    }
    const given = parseDockerClientSpec(
      stateOf(host),
      Object(dropUnknownKeys(fromGoJson(posted), SERVICE_BODY_KEYS, [])),
    );
    if (isFailure(given)) throw new Error(given.message);
    return { given, held: services().find(({ name }) => name === posted.Name) };
  }
  function byDocker(posted: ServiceSpec): DeployResult[] {
    const { given, held } = receive(posted);
    const spec = held ? mergeDockerClientSpec(stateOf(host), held.spec, given, 50) : given;
    const edit = held ? { id: held.id, version: held.version, isRollback: false } : 'new';
    return run({
      command: 'deploy',
      stack: null,
      services: [spec],
      edit,
      project: held && isOfStackDeploy(given) ? {} : undefined,
    });
  }
  function keptBy(posted: ServiceSpec): string[] {
    const { given, held } = receive(posted);
    return keptSettingWords(stateOf(host), held!.spec, given);
  }
  return {
    mesh,
    services,
    keptBy,
    byShoal,
    byDocker,
    shown: () => swarmService(stateOf(host), services()[0]!),
  };
}
