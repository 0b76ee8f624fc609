/** The route of `docker info`: the engine's answer, with the mesh in the `Swarm` field. */

import { answerFreshness } from '../../../../protocol/views/queries/hosts.ts';
import { noOpSwarmSettings } from '../../../../protocol/views/swarm/cluster.ts';
import { askEngine } from '../engine.ts';
import { type DockerRequest, type DockerRoutes, forReaders } from '../handler.ts';
import { withShortTimeout } from '../system.ts';
import { readSwarm, requireSwarmMember } from './core.ts';
import { allNodes } from './nodes.ts';
import { swarmClusterInfo } from './settings.ts';

const INACTIVE = {
  NodeID: '',
  NodeAddr: '',
  LocalNodeState: 'inactive',
  ControlAvailable: false,
  RemoteManagers: null,
};

function swarmInfo(request: DockerRequest): object {
  const nodes = allNodes(request);
  const NodeID = requireSwarmMember(request).identity.host;
  const RemoteManagers = nodes.flatMap(({ ID, ManagerStatus }) =>
    ManagerStatus ? { NodeID: ID, Addr: ManagerStatus.Addr } : [],
  );
  return {
    NodeID,
    NodeAddr: nodes.find(({ ID }) => ID === NodeID)?.Status.Addr ?? '',
    LocalNodeState: 'active',
    ControlAvailable: readSwarm(request, ({ identity }) => identity.role === 'operator'),
    RemoteManagers,
    Nodes: nodes.length,
    Managers: RemoteManagers.length,
    Cluster: swarmClusterInfo(request),
  };
}

function warningsOf(request: DockerRequest): string[] {
  const { silent, warnings } = readSwarm(request, answerFreshness);
  const idle = readSwarm(request, noOpSwarmSettings).map(
    (key) => `the swarm's setting ${key} has no effect in a mesh`,
  );
  return [...silent.map((host) => `host ${host} does not answer`), ...warnings, ...idle].map(
    (line) => `WARNING: ${line}`,
  );
}

export const INFO_ROUTES: DockerRoutes = {
  'GET /info': forReaders(async (request) => {
    const engine = await askEngine<{ Warnings?: string[] | null }>(withShortTimeout(request), '/info').catch(
      () => null,
    );
    const { member, name, notice } = request.host;
    const Swarm = { ...(member ? swarmInfo(request) : INACTIVE), Error: notice ?? '' };
    const Warnings = [...(engine?.Warnings ?? []), ...(member ? warningsOf(request) : [])];
    return { body: { OSType: 'linux', ...engine, Name: name, Swarm, Warnings } };
  }),
};
