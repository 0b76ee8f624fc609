/** Plays `shoal deploy --prune` for the stack `s`, and tells what clients get. */

import { parseAddressRange } from '../../../../protocol/base/addresses/range.ts';
import type { DeployResult } from '../../../../protocol/base/contract/results.ts';
import type { ServiceSpec } from '../../../../protocol/base/contract/spec.ts';
import type { StackRollbackPlan } from '../../../../protocol/base/contract/stacks.ts';
import {
  DEPENDS_ON_LABEL,
  DOMAIN_ACCESS_LABEL,
  DOMAINS_LABEL,
} from '../../../../protocol/base/formats/labels.ts';
import type { Command, DeployCommand } from '../../../../protocol/base/input.ts';
import { pairSpecsWithResults } from '../../../../protocol/base/wait/standing.ts';
import { createDeployWait } from '../../../../protocol/base/wait/waiting.ts';
import { planStackRollback } from '../../../../protocol/control/commands/services/stack-rollback.ts';
import { proxyPlan } from '../../../../protocol/network/domains/proxy.ts';
import { running } from '../../../../sim/engine/engine.ts';
import { boot, cutPower, type Host } from '../../../../sim/machine/host.ts';
import { alive, commandOk, type Mesh, type MeshOptions, runFor, stateOf } from '../../../../sim/mesh/mesh.ts';
import { lookAt } from '../deploy-and-wait.ts';
import { releaseMesh } from '../releases.ts';

/** `web:good-80` listens on port 80, `web:bad-80` crashes, `web:good` opens no port, and a migration ends. */
const portOf = (image: string): number => Number(image.split('-')[1]);

function image(name: string) {
  if (name.startsWith('migrate')) return { exitMs: 2_000, exitCode: name.includes('bad') ? 1 : 0 };
  const listens = { ports: portOf(name) ? [portOf(name)] : [], afterMs: 500 };
  return name.includes('bad') ? { listens, exitMs: 200, exitCode: 1 } : { listens };
}

export const overlayMesh = (more: Partial<MeshOptions> = {}): Mesh =>
  releaseMesh(2, { range: parseAddressRange('10.208.0.0/12')!, image, ...more });

/** The service has the name of its image. `published` leads to the port on which the image listens. */
export function service(Image: string, published?: number, more: Partial<ServiceSpec> = {}): ServiceSpec {
  const spec: ServiceSpec = { Name: `s_${Image.split(':')[0]}`, TaskTemplate: { ContainerSpec: { Image } } };
  if (Image.startsWith('migrate')) spec.TaskTemplate.RestartPolicy = { Condition: 'none' };
  if (published) spec.EndpointSpec = { Ports: [{ PublishedPort: published, TargetPort: portOf(Image) }] };
  return { ...spec, ...more };
}

export const on = (Target: string, ...Aliases: string[]) => ({ Networks: [{ Target, Aliases }] });
export const at = (name: string, rule?: string) => ({
  Labels: { [DOMAINS_LABEL]: `${name}:80`, ...(rule && { [DOMAIN_ACCESS_LABEL]: rule }) },
});
export const needs = (name: string, condition = 'service_started') => ({
  Labels: { [DEPENDS_ON_LABEL]: `s_${name}:${condition}` },
});
export const MIGRATED = needs('migrate', 'service_completed_successfully');
export const RETURNS = { UpdateConfig: { FailureAction: 'rollback' } } as const;

export const PAUSES = { UpdateConfig: { FailureAction: 'pause' } } as const;

export const YES = { confirm: 'all' } as const;

export function order<T>(mesh: Mesh, what: Command, host = alive(mesh)[0]!): T {
  const { result } = commandOk(mesh, host, what);
  return (result?.ok ? result.data : undefined) as T;
}

export type Options = Partial<DeployCommand> & { host?: Host; eachLook?: () => void };

/** Sends a deploy, and does not wait for it. */
export function begin(mesh: Mesh, services: ServiceSpec[], options: Options = {}): DeployResult[] {
  const { host, eachLook: _, ...more } = options;
  return order(mesh, { command: 'deploy', stack: 's', prune: true, services, ...more }, host);
}

/** Returns true if the command exits with 0. */
export function deployFile(mesh: Mesh, services: ServiceSpec[], options: Options = {}): boolean {
  const { host = alive(mesh)[0]!, eachLook } = options;
  const results = begin(mesh, services, options);
  const judge = createDeployWait(pairSpecsWithResults(services, results), {});
  for (;;) {
    const { standings, isOver } = judge(mesh.world.now, lookAt(stateOf(host)));
    if (isOver) return standings.every(({ isDone }) => isDone);
    runFor(mesh, 500);
    eachLook?.();
  }
}

export function start(...services: ServiceSpec[]): Mesh {
  const mesh = overlayMesh();
  deployFile(mesh, services);
  runFor(mesh, 5_000);
  return mesh;
}

/** Checks twice a second, during the command and for half a minute after it. */
export function deployChecking(
  mesh: Mesh,
  services: ServiceSpec[],
  eachLook: () => void,
  options: Options = {},
): boolean {
  const isGood = deployFile(mesh, services, { ...options, eachLook });
  for (let looks = 0; looks < 60; looks++) {
    runFor(mesh, 500);
    eachLook();
  }
  return isGood;
}

export function reboot(mesh: Mesh): void {
  for (const host of mesh.hosts) cutPower(host);
  runFor(mesh, 5_000);
  for (const host of mesh.hosts) boot(host);
  runFor(mesh, 120_000);
}

export const containersOf = (mesh: Mesh) =>
  alive(mesh).flatMap(({ engine }) => running(engine).map(({ name }) => engine.containers.get(name)!));

/** Returns the image of the container that listens at this address and port. */
function imageAt(mesh: Mesh, address: string, port: number | undefined): string {
  const found = containersOf(mesh).find(
    ({ seen, plan }) => seen.address === address && portOf(plan.image) === port,
  );
  return found?.plan.image ?? 'nothing';
}

const planOf = (mesh: Mesh) => alive(mesh)[0]!.net.plan;

export const openPorts = (mesh: Mesh): number[] =>
  (planOf(mesh)?.entries ?? []).map(({ port }) => port).sort();

/** Lists the images that the kernel leads a port to. */
export function behind(mesh: Mesh, port: number): string[] {
  const { to = [], target, targets } = planOf(mesh)?.entries?.find((one) => one.port === port) ?? {};
  return to.map((address) => imageAt(mesh, address, targets?.[address] ?? target)).sort();
}

export const routeAt = (mesh: Mesh, domain: string) =>
  proxyPlan(stateOf(alive(mesh)[0]!))?.sites.find(({ name }) => name === domain)?.routes[0];

/** Lists the images that the proxy and the kernel lead a domain to. */
export function behindDomain(mesh: Mesh, domain: string): string[] {
  const way = routeAt(mesh, domain)?.to;
  const prefix = way && 'prefix' in way ? way.prefix : undefined;
  const { to = [], target, targets } = planOf(mesh)?.backends?.find((one) => one.prefix === prefix) ?? {};
  return to.map((address) => imageAt(mesh, address, targets?.[address] ?? target)).sort();
}

export const addressesOfImage = (mesh: Mesh, image: string): string[] =>
  containersOf(mesh).flatMap(({ plan, seen }) => (plan.image.startsWith(image) ? (seen.address ?? []) : []));

/** True if a container of the one image shares a network with a container of the other. */
export function reaches(mesh: Mesh, one: string, other: string): boolean {
  const isIn = (members: string[], image: string): boolean =>
    addressesOfImage(mesh, image).some((address) => members.includes(address));
  const circles = alive(mesh).flatMap(({ net }) => net.plan?.circles ?? []);
  return circles.some(({ members }) => isIn(members, one) && isIn(members, other));
}

export const planIn = (mesh: Mesh) => planStackRollback(stateOf(alive(mesh)[0]!), 's') as StackRollbackPlan;

export const servicesIn = (mesh: Mesh) => [...stateOf(alive(mesh)[0]!).services.values()];

export const namesIn = (mesh: Mesh): string[] =>
  servicesIn(mesh)
    .map(({ name }) => name)
    .sort();

/** Lists the services that no deploy or command has stopped. */
export const startedIn = (mesh: Mesh): string[] =>
  servicesIn(mesh)
    .flatMap(({ name, stoppedAt }) => (stoppedAt === undefined ? name : []))
    .sort();
