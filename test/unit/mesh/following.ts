/** A stack that follows its tag, and a registry, for scenarios in virtual time. */
import { expect } from 'vitest';
import type { DeployResult } from '../../../protocol/base/contract/results.ts';
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import { AUTO_UPDATE_LABEL, DEPENDS_ON_LABEL } from '../../../protocol/base/formats/labels.ts';
import type { Command } from '../../../protocol/base/input.ts';
import { listAutoUpdates } from '../../../protocol/views/queries/auto-updates.ts';
import { listServices } from '../../../protocol/views/queries/services.ts';
import { type ImageModel, running } from '../../../sim/engine/engine.ts';
import { end } from '../../../sim/engine/life.ts';
import type { Host } from '../../../sim/machine/host.ts';
import { alive, commandOk, type MeshOptions, runFor, runUntilTrue, stateOf } from '../../../sim/mesh/mesh.ts';
import { readyMesh, starts } from './scenario.ts';

export const TAG = 'reg.test/shop:stable';
export const digest = (letter: string): string => `sha256:${letter.repeat(64)}`;
const MIGRATION_MS = 8_000;

type More = Partial<ServiceSpec['TaskTemplate']['ContainerSpec']> & { labels?: Record<string, string> };

export const service = (name: string, { labels, ...container }: More = {}): ServiceSpec => ({
  Name: `shop_${name}`,
  Labels: { ...labels },
  TaskTemplate: {
    ContainerSpec: { Image: TAG, ...container },
    ...(name === 'migrate' && { RestartPolicy: { Condition: 'none' } }),
  },
  Mode: { Replicated: { Replicas: name === 'app' ? 2 : 1 } },
});

export const Healthcheck = { Test: ['CMD', 'true'] };
const AFTER_MIGRATION = { [DEPENDS_ON_LABEL]: 'shop_migrate:service_completed_successfully' };
export const app = (update = 'every=20s', labels = {}, more: More = {}): ServiceSpec =>
  service('app', { Healthcheck, labels: { [AUTO_UPDATE_LABEL]: update, ...labels }, ...more });
export const stack = (): ServiceSpec[] => [
  app(undefined, AFTER_MIGRATION),
  service('migrate'),
  service('worker', { labels: AFTER_MIGRATION }),
];

export const deployOf = (
  services: ServiceSpec[],
  letter: string,
): Extract<Command, { command: 'deploy' }> => ({
  command: 'deploy',
  stack: 'shop',
  services,
  tags: { [TAG]: { digest: digest(letter) } },
});

/** Digests are named by one character. With `b` the health check never passes. */
export function shop(services: ServiceSpec[], hosts = 3, more: Partial<MeshOptions> = {}) {
  const image = (name: string): Partial<ImageModel> => (name.endsWith('b') ? { healthyMs: null } : {});
  const mesh = readyMesh(hosts, { image, ...more });
  const registry = {
    has: '1',
    platforms: undefined as string[] | undefined,
    isDown: false,
    askedBy: [] as string[],
  };
  mesh.world.outside.acts['image-check'] = (host) => {
    registry.askedBy.push(host.name);
    const result = { digest: digest(registry.has), platforms: registry.platforms };
    return registry.isDown ? { ok: false, error: 'connection refused' } : { ok: true, result };
  };
  const state = () => stateOf(alive(mesh)[0]!);
  const containers = (name: string, hosts: Host[] = alive(mesh)) =>
    hosts.flatMap(({ engine }) =>
      running(engine)
        .filter((one) => one.name.includes(`shop_${name}`))
        .map((one) => ({ engine, container: engine.containers.get(one.name)! })),
    );
  const runs = (name: string, hosts?: Host[]): string =>
    containers(name, hosts)
      .map(({ container }) => container.plan.image.at(-1))
      .join('');
  const info = () => listAutoUpdates(state())[0]!;
  const until = (isSo: () => boolean, ms = 180_000): number =>
    runUntilTrue(mesh, ms, isSo, () => JSON.stringify([runs(''), info(), listServices(state())]));
  const settled = (images: string): void => {
    until(() => runs('app') === images && listServices(state()).every(({ update }) => update === null));
  };
  /** Ends the migration that runs this digest, after it has run for a while. */
  const migrate = (letter: string, code: number): void => {
    until(() => runs('migrate') === letter);
    const before = runs('app') + runs('worker');
    runFor(mesh, MIGRATION_MS);
    expect(runs('app') + runs('worker')).toBe(before);
    const [{ engine, container }] = containers('migrate') as [ReturnType<typeof containers>[number]];
    end(engine, container, code);
  };
  const deploy = (specs: ServiceSpec[], letter: string, host = alive(mesh)[0]!): DeployResult[] => {
    const { result } = commandOk(mesh, host, deployOf(specs, letter));
    return (result?.ok ? result.data : []) as DeployResult[];
  };
  deploy(services, '1');
  if (services.some(({ Name }) => Name === 'shop_migrate')) migrate('1', 0);
  settled('11');
  /** Expects that three more checks start no container. */
  const rests = (): void => {
    const [before, asked] = [starts(mesh), registry.askedBy.length];
    until(() => registry.askedBy.length > asked + 3);
    expect(starts(mesh)).toBe(before);
  };
  return { mesh, registry, state, runs, info, until, settled, migrate, deploy, rests };
}
