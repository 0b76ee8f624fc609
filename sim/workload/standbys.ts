/** Deploys services whose volumes have standby copies, loses their primaries, and fails over. */

import type { ServiceSpec } from '../../protocol/base/contract/spec.ts';
import type { StandbyInput } from '../../protocol/base/contract/standby.ts';
import { standbyLabels } from '../../protocol/base/formats/standby.ts';
import { randomBelow } from '../../protocol/base/random.ts';
import { volumesWrittenByPlan } from '../../protocol/model/volumes/written.ts';
import { runningPlans } from '../engine/writers.ts';
import { chance, wait } from '../faults/draws.ts';
import { type Mesh, serviceSpec } from '../mesh/mesh.ts';
import { type Action, pick, type Step } from '../run/event.ts';
import { commanding, give, reachable } from './command.ts';
import { IMAGES } from './images.ts';

/** `ledger` and `clerk` share a volume, so both their volumes are one set. */
const SERVICES = [
  { name: 'vault', volumes: ['coins'], most: 2 },
  { name: 'ledger', volumes: ['pages', 'scans'], most: 1 },
  { name: 'clerk', volumes: ['scans'], most: 1 },
];

/** `given`: the settings of the first volume; null: it has no standbys. */
export function withStandbys(
  name: string,
  volumes: string[],
  given: StandbyInput | null,
  { replicas = 1, image = 'web:1' } = {},
): ServiceSpec {
  const Mounts = volumes.map((Source) => ({ Type: 'volume', Source, Target: `/${Source}` }));
  return serviceSpec(name, replicas, {
    ...(given && { Labels: standbyLabels({ [volumes[0] ?? '']: given }) }),
    TaskTemplate: { ContainerSpec: { Image: image, Mounts } },
  });
}

export const deployStandby = commanding('deploy-standby', (_mesh, random) => {
  const { name, volumes, most } = pick(random, SERVICES);
  if (chance(random, 0.05)) return { command: 'removeServices', services: [name] };
  const given = {
    copies: 1 + randomBelow(random, 2),
    everyMs: pick(random, [1_000, 2_000, 5_000]),
    isAuto: chance(random, 0.7),
    afterMs: 10_000,
  };
  const how = { replicas: 1 + randomBelow(random, most), image: pick(random, IMAGES.slice(0, 2)) };
  const isFenced = given.isAuto && given.everyMs > 1_000;
  const spec = withStandbys(name, volumes, chance(random, 0.9) ? { ...given, isFenced } : null, how);
  return { command: 'deploy', stack: null, services: [spec] };
});

const standbysIn = (mesh: Mesh): { volume: string; keeper: string }[] =>
  reachable(mesh).flatMap(({ name, engine }) =>
    [...engine.standbys.keys()].map((volume) => ({ volume, keeper: name })),
  );

/**
 * Switches off or cuts off the host that writes a volume with a standby. An operator may fail over meanwhile,
 * on any host, and half of the time by force.
 */
export const losePrimary: Action = {
  draw: (mesh, random) => {
    const standbys = standbysIn(mesh);
    if (standbys.length === 0) return [];
    const { volume, keeper } = pick(random, standbys);
    const primary = mesh.hosts.find(({ engine }) =>
      runningPlans(engine).flatMap(volumesWrittenByPlan).includes(volume),
    );
    const others = mesh.hosts.filter((host) => host !== primary).map(({ name }) => name);
    const [host, backMs] = [primary?.name ?? '', 3_000 + randomBelow(random, 30_000)];
    const loss: Step[] = chance(random, 0.5)
      ? [
          { afterMs: 0, what: 'power', args: { host } },
          { afterMs: backMs, what: 'boot', args: { host } },
        ]
      : [
          { afterMs: 0, what: 'partition', args: { groups: [[host], others] } },
          { afterMs: backMs, what: 'partition', args: {} },
        ];
    const command = { command: 'takeOver', volume, host: keeper, isForced: backMs % 2 === 0 } as const;
    const args = { host: pick(random, reachable(mesh)).name, command };
    const failover = { afterMs: wait(random, 3_000, 20_000), what: 'lose-owner', args };
    return [...(primary ? loss : []), ...(chance(random, 0.6) ? [failover] : [])];
  },
  act: give,
};

/** Returns a text that changes with each row about volumes and their standbys on any disk. */
export const dataRows = (mesh: Mesh): string =>
  mesh.hosts
    .flatMap(({ id, disk }) =>
      [...disk.rows.values()].flatMap(({ kind, origin, seq }) =>
        origin === id && ['standby', 'copy', 'volume'].includes(kind) ? seq : [],
      ),
    )
    .join();
