/** Deploys releases to the present world, and tells what its clients get. */

import * as fc from 'fast-check';
import { expect } from 'vitest';
import type { Healthcheck, ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import { DOMAINS_LABEL } from '../../../protocol/base/formats/labels.ts';
import { cutPower } from '../../../sim/machine/host.ts';
import { alive, command, stateOf } from '../../../sim/mesh/mesh.ts';
import { openAddresses } from '../whole/clients.ts';
import {
  isRunning,
  isWorking,
  openPorts,
  openWorld,
  type Program,
  type Run,
  runAt,
  runUntil,
  type World,
} from './programs.ts';

export let world: World;

export function begin(hosts: number, seed: number): void {
  world = openWorld(hosts, seed);
}

export interface Release {
  program: Program;
  check?: Healthcheck | undefined;
  /** the container port behind each published port or domain */
  addresses: Record<string, number>;
  hasVolume?: boolean;
  replicas?: number;
}

export function specOf(
  { program, check, addresses, hasVolume, replicas = 1 }: Release,
  Name = 'web',
): ServiceSpec {
  const known = [...world.programs].find(([, one]) => one === program)?.[0];
  const Image = known ?? `${Name}:${world.programs.size + 1}`;
  world.programs.set(Image, program);
  const [ports, domains] = [true, false].map((isPort) =>
    Object.entries(addresses).filter(([address]) => address.startsWith('port ') === isPort),
  );
  const Mounts = [{ Type: 'volume', Source: 'data', Target: '/data' }];
  return {
    Name,
    Labels: domains!.length > 0 ? { [DOMAINS_LABEL]: domains!.map((one) => one.join(':')).join(', ') } : {},
    TaskTemplate: { ContainerSpec: { Image, Healthcheck: check, ...(hasVolume && { Mounts }) } },
    Mode: { Replicated: { Replicas: replicas } },
    EndpointSpec: {
      Ports: ports!.map(([address, TargetPort]) => ({ PublishedPort: Number(address.slice(5)), TargetPort })),
    },
  } as ServiceSpec;
}

async function tell(what: Parameters<typeof command>[2]) {
  const answer = command(world.mesh, alive(world.mesh)[0]!, what);
  await runUntil(world, 5_000, () => answer.result !== null);
  return answer.result!;
}

export const deploy = (...services: ServiceSpec[]) => tell({ command: 'deploy', stack: null, services });
export const wait = (ms: number) => runUntil(world, ms, () => false);
export const running = (): Run[] => world.runs.filter((run) => isRunning(world, run));
export const eventsOf = (kind: string) =>
  alive(world.mesh).flatMap((host) => host.agent!.process.events.filter((one) => one.kind === kind));

/** Lists the containers to which a client of this address gets. Undefined stands for a refused connection. */
export function answering(address: string): (Run | undefined)[] {
  for (const run of running()) run.container.seen.listening = openPorts(world, run);
  const open = openAddresses(world.mesh, alive(world.mesh)[0]!).find((one) => one.address === address);
  for (const run of running()) delete run.container.seen.listening;
  return (open?.targets ?? []).map(({ task }) => task && runAt(world, task.seen.address));
}

export const works = (run: Run | undefined): boolean =>
  run !== undefined &&
  isWorking(world, run) &&
  run.killedAtMs === undefined &&
  (run.program.pageMs ?? 0) < 60_000;

export function isServed(address: string): boolean {
  const runs = answering(address);
  return runs.length > 0 && runs.every(works);
}

export async function settle(release: Release): Promise<void> {
  expect(await deploy(specOf(release))).toMatchObject({ ok: true });
  expect(await runUntil(world, 700_000, () => isServed('port 8080'))).toBe(true);
  await wait(20_000);
}

const CRASHING: Program = { opensMs: {}, worksMs: 1e9, endsMs: 500 };
export const TIMES = fc.constantFrom<Healthcheck>(
  {},
  { Interval: 10e9 },
  { Interval: 300e9 },
  { StartPeriod: 60e9 },
  { Interval: 60e9, Timeout: 2e9 },
);
export const BAD_STATES = fc.constantFrom('none', 'a host is down', 'the last release has failed');

export async function enter(badState: string, release: Release): Promise<void> {
  const idle = alive(world.mesh).findLast((host) => running().every((run) => run.host !== host));
  if (badState === 'a host is down' && idle) cutPower(idle);
  if (badState !== 'the last release has failed') return;
  const UpdateConfig = { FailureAction: 'rollback' as const };
  await deploy({ ...specOf({ ...release, program: CRASHING }), UpdateConfig });
  await runUntil(world, 60_000, () =>
    [...stateOf(alive(world.mesh)[0]!).services.values()].some(({ back }) => back),
  );
  await runUntil(world, 700_000, () => isServed('port 8080'));
  await wait(20_000);
}
