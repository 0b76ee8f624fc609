/** Functions that several scenarios use. */

import { createRestWatcher, faults } from '../../../sim/checks/index.ts';
import { running } from '../../../sim/engine/engine.ts';
import type { Host } from '../../../sim/machine/host.ts';
import {
  createMesh,
  type Mesh,
  type MeshOptions,
  runFor,
  runUntilTrue,
  stateOf,
} from '../../../sim/mesh/mesh.ts';

const SHORT_WATCH = { firstTaskMs: 1_000, laterTaskMs: 500 };

/** Makes a mesh and waits until its hosts have found each other. */
export function readyMesh(hosts: number, options: Partial<MeshOptions> = {}): Mesh {
  const mesh = createMesh({ hosts, ...options, tunables: { ...SHORT_WATCH, ...options.tunables } });
  atRest(mesh, 10_000);
  return mesh;
}

export const hostOf = (mesh: Mesh, index: number): Host => mesh.hosts[index - 1]!;

/** Waits until every invariant of a mesh at rest holds for `staysMs`, and returns how long that took. */
export function atRest(mesh: Mesh, limitMs: number, staysMs = 1_500): number {
  const from = mesh.world.now;
  const isAtRest = createRestWatcher();
  for (;;) {
    const leftMs = limitMs - (mesh.world.now - from);
    runUntilTrue(
      mesh,
      leftMs,
      () => isAtRest(mesh),
      () => `\n${faults(mesh).join('\n')}\n${lastWords(mesh)}`,
    );
    const tookMs = mesh.world.now - from;
    let held = true;
    for (let ms = 0; held && ms < staysMs; ms += 250) {
      runFor(mesh, 250);
      held = isAtRest(mesh);
    }
    if (held) return tookMs;
  }
}

/** Last log lines of each agent, for the message of a failed scenario. */
const lastWords = (mesh: Mesh): string =>
  mesh.hosts
    .flatMap((host) =>
      (host.agent?.process.logs ?? [])
        .filter(({ level }) => level !== 'debug')
        .slice(-8)
        .map((log) => ({ host, log })),
    )
    .sort((a, b) => a.log.at - b.log.at)
    .map(
      ({ host, log }) =>
        `${Math.round(log.at)} ${host.name} ${log.level} ${log.text} ${JSON.stringify(log.data).slice(0, 300)}`,
    )
    .join('\n');

/** Ids of the running containers of a host. */
export const runningOn = (host: Host): string[] =>
  running(host.engine)
    .map(({ id }) => id)
    .sort();

export const idsOf = (mesh: Mesh): string[] => mesh.hosts.flatMap(runningOn).sort();

export const starts = (mesh: Mesh): number =>
  mesh.hosts.reduce((sum, host) => sum + host.engine.started.length, 0);

export const claimsOf = (
  host: Host,
): { slot: string; origin: string; run: number; term: number; generation: string }[] =>
  [...(stateOf(host).table.kinds.get('claim')?.values() ?? [])].flatMap((object) =>
    [...object.values()].map(({ row, body }) => {
      const { run, term } = body as { run: number; term: number };
      return { slot: row.id, origin: row.origin, run, term, generation: row.group };
    }),
  );
