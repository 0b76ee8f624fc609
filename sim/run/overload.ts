/** Plays one deploy on hosts that are charged for their work. */

import { createRandom, hash32, randomBelow } from '../../protocol/base/random.ts';
import type { Millis } from '../../protocol/base/time.ts';
import { hostState } from '../../protocol/membership/verdict/view.ts';
import { cutPower, type Host } from '../machine/host.ts';
import { measureLoads } from '../mesh/loads.ts';
import {
  addHost,
  alive,
  command,
  createMesh,
  type Mesh,
  runFor,
  runUntilTrue,
  serviceSpec,
  stateOf,
} from '../mesh/mesh.ts';
import { type Costs, countCosts } from './costs.ts';

export interface Crowd {
  seed: number;
  /** the share of a core of each host */
  shares: number[];
  /** the constant processor load of each host; absent: all loads change with each measurement */
  cpuMilles?: number[];
  /** `down`: the last host has just failed. `new`: it has just joined. */
  lastHost?: 'well' | 'down' | 'new';
}

export interface Stack {
  services: number;
  replicas: number;
  /** each service has an image of its own; otherwise rule C46 spreads them like replicas of one service */
  hasOwnImages?: boolean;
  labels?: Record<string, string>;
}

const START_UP_MS = 20_000;
const MAX_VERDICT_MS = 120_000;
const TASK_BYTES = 5 * 2 ** 20;

/** Makes a mesh whose hosts all know each other. Their work takes time from then on. */
export function createCrowd({ seed, shares, cpuMilles, lastHost = 'well' }: Crowd): Mesh {
  const mesh = createMesh({ seed, hosts: shares.length - Number(lastHost === 'new') });
  const random = createRandom(hash32(`loads of ${seed}`));
  measureLoads(mesh, {
    ofHost: (host) => ({
      cpuMille: cpuMilles?.[mesh.hosts.indexOf(host)] ?? randomBelow(random, 600),
      memoryMille: 100,
    }),
    bytesOf: () => TASK_BYTES,
  });
  runFor(mesh, START_UP_MS);
  if (lastHost === 'new') addHost(mesh);
  if (lastHost === 'down') cutPower(mesh.hosts.at(-1)!);
  const knowsAll = (judge: Host): boolean =>
    mesh.hosts.every(({ id, agent }) => hostState(stateOf(judge), id) === (agent ? 'alive' : 'failed'));
  runUntilTrue(mesh, MAX_VERDICT_MS, () => alive(mesh).every(knowsAll));
  for (const [at, host] of mesh.hosts.entries()) host.coreShare = shares[at] ?? null;
  return mesh;
}

/** Deploys a stack on the first host, and runs the mesh until its tasks run. */
export function deployCounted(
  mesh: Mesh,
  name: string,
  { services, replicas, hasOwnImages, labels = {} }: Stack,
  limitMs?: Millis,
): Costs {
  const specs = Array.from({ length: services }, (_, at) =>
    serviceSpec(`${name}_s${at + 1}`, replicas, {
      TaskTemplate: { ContainerSpec: { Image: hasOwnImages ? `app${at + 1}:1` : 'web:1' } },
      EndpointSpec: {},
      Labels: labels,
    }),
  );
  command(mesh, mesh.hosts[0]!, { command: 'deploy', stack: name, services: specs }, (result) => {
    if (!result.ok) throw new Error(`the deploy was refused: ${JSON.stringify(result.failure)}`);
  });
  return countCosts(mesh, services * replicas, limitMs);
}

export const playDeploy = (input: Crowd & Stack): Costs => deployCounted(createCrowd(input), 'shop', input);
