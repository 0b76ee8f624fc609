/** shoal on the hosts of the bed. Its agents are stopped while another program is measured. */
import { createClient } from '../../../cli/connection/client/client.ts';
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import { PULL_POLICY_LABEL } from '../../../protocol/base/formats/labels.ts';
import type { Bed } from '../../hosts/bed.ts';
import { formMesh, type MeshChoice } from '../../hosts/mesh.ts';
import { untilAllAlive } from '../../hosts/scenario.ts';
import { HTTPD, type Peer } from './peer.ts';

export const specOf = (service: string, replicas: number): ServiceSpec => ({
  Name: service,
  // Swarm's API asks no registry either. The hosts reach none, so a deploy would wait 2 s for it.
  Labels: { [PULL_POLICY_LABEL]: 'never' },
  TaskTemplate: {
    ContainerSpec: { Image: HTTPD.image, Command: [...HTTPD.command], StopSignal: HTTPD.stopSignal },
  },
  Mode: { Replicated: { Replicas: replicas } },
});

/** `flags`: additional flags for the agents. */
export const shoalWith = (...flags: string[]): Peer => shoalAs({}, flags);

export const shoalAs = (choice: MeshChoice, flags: string[]): Peer => ({
  up: async (bed) => {
    const hosts = bed.hosts();
    await Promise.all(hosts.map(({ index }) => bed.startAgent(index, { extraFlags: flags })));
    const { data } = await createClient(bed.host(1).shoalSocket).call('GET /ping', {});
    if (data.mesh === null) await formMesh(bed, choice);
    await untilAllAlive(bed);
  },
  create: async (bed, service, replicas) => {
    const body = { services: [specOf(service, replicas)] };
    await createClient(bed.host(1).shoalSocket).call('POST /deploy', { body });
  },
  remove: async (bed, service) => {
    await createClient(bed.host(1).shoalSocket).call('DELETE /services/:service', { params: { service } });
  },
  down: async (bed: Bed) => {
    await Promise.all(bed.hosts().map(({ index }) => bed.stopAgent(index)));
  },
});

export const shoal = shoalWith('--network', 'none');
