/**
 * A simulated host with the real loop and core, in the middle of the sample's life. Its peers are connected
 * and say nothing by themselves.
 */

import { FILE_KINDS } from '../../protocol/base/contract/files.ts';
import type { IncomingEvent } from '../../protocol/base/input.ts';
import type { State } from '../../protocol/base/state.ts';
import { listInvites, overusedInviteWarnings } from '../../protocol/control/invites/list.ts';
import { readFileContent } from '../../protocol/model/objects/files/content.ts';
import { OBJECT_TYPES } from '../../protocol/model/objects/index.ts';
import { loadObjects } from '../../protocol/model/objects/store.ts';
import { rowKey } from '../../protocol/rows/records/row.ts';
import { listProblems } from '../../protocol/views/problems/index.ts';
import {
  hostsForBackup,
  networksForBackup,
  servicesForBackup,
  volumesForBackup,
} from '../../protocol/views/queries/backup.ts';
import { listDomains } from '../../protocol/views/queries/domains.ts';
import { listStoredFiles } from '../../protocol/views/queries/files.ts';
import { agentFaults, answerFreshness, listHosts } from '../../protocol/views/queries/hosts.ts';
import { serviceDetail } from '../../protocol/views/queries/services.ts';
import { serviceTasks } from '../../protocol/views/queries/tasks.ts';
import { detailedHistory } from '../../protocol/views/queries/versions.ts';
import { listVolumes } from '../../protocol/views/queries/volumes.ts';
import { placementInfo } from '../../protocol/views/queries/why.ts';
import { swarmCluster } from '../../protocol/views/swarm/cluster.ts';
import { swarmNetworks } from '../../protocol/views/swarm/networks.ts';
import { swarmNodes } from '../../protocol/views/swarm/nodes.ts';
import { swarmService } from '../../protocol/views/swarm/services.ts';
import { swarmTasks } from '../../protocol/views/swarm/tasks.ts';
import { hostIdOf } from '../../sim/machine/crypto.ts';
import { createHost, type Host, killAgent, startAgent } from '../../sim/machine/host.ts';
import { stateOf } from '../../sim/mesh/mesh.ts';
import { createNetwork, createWire } from '../../sim/network/network.ts';
import { createWorld, runUntil } from '../../sim/world/world.ts';
import { PEERS, SAMPLE } from './sample.ts';

export function openHost(): Host {
  const { rows, meta, now, config } = SAMPLE.stored;
  const world = createWorld(1);
  runUntil(world, now);
  const host = createHost(world, createWire(createNetwork(world)), {
    name: 'h1',
    address: '10.0.0.1',
    config,
  });
  host.disk.rows = new Map(rows.map((row) => [rowKey(row), row]));
  host.disk.meta = meta;
  host.net.wireGuard = 'works';
  start(host);
  return host;
}

function start(host: Host): void {
  startAgent(host);
  pass(host, 100);
  for (const [at, from] of PEERS.map(hostIdOf).entries()) {
    post(host, { kind: 'peerUp', host: from, address: `10.0.0.${at + 2}` });
    // The peer holds nothing more, so the host counts as synced.
    post(host, { kind: 'message', from, message: { type: 'held', buckets: [] } });
  }
  pass(host, 400);
}

export const post = (host: Host, event: IncomingEvent): void => host.agent?.loop.post(event);

/** Lets virtual time pass. Throws if a step of the core has failed, which the loop only logs. */
export function pass({ world, agent }: Host, ms: number): void {
  runUntil(world, world.now + ms);
  const failed = agent?.process.logs.splice(0).find(({ data }) => data.kind === 'step-failed');
  if (failed) throw Object.assign(new Error('a step failed'), { stack: failed.data.error });
}

/** Lets timers run, asks what the API asks, and starts the agent again from its disk. */
export function examine(host: Host): void {
  ask(stateOf(host));
  pass(host, 2_000);
  ask(stateOf(host));
  killAgent(host);
  start(host);
}

// biome-ignore format: one line for each family
const OF_MESH = [
  listHosts, answerFreshness, listVolumes, listDomains, listProblems,
  agentFaults, listInvites, overusedInviteWarnings,
  hostsForBackup, networksForBackup, servicesForBackup, volumesForBackup,
  swarmCluster, swarmNetworks, swarmNodes,
];

function ask(state: State): void {
  for (const query of OF_MESH) query(state);
  for (const type of OBJECT_TYPES) loadObjects(state, type);
  for (const kind of FILE_KINDS)
    for (const { version } of listStoredFiles(state, kind)) readFileContent(state, version);
  for (const service of state.services.values()) {
    for (const query of [serviceDetail, swarmService, swarmTasks]) query(state, service);
    serviceTasks(state, service, true);
    placementInfo(state, service, null);
    detailedHistory(state, service, 'admin');
  }
}
