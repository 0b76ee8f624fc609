/**
 * A mesh whose service `web` follows a demand that the test sets. Everything is counted on the simulated
 * machines.
 */

import { DEFAULT_TUNABLES } from '../../../protocol/base/config.ts';
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import { AUTOSCALE_LABEL } from '../../../protocol/base/formats/labels.ts';
import type { LoadReading } from '../../../protocol/base/load.ts';
import { slotIndex, splitClaimId } from '../../../protocol/base/slot.ts';
import { serving } from '../../../sim/checks/truth.ts';
import type { Host } from '../../../sim/machine/host.ts';
import { measureLoads } from '../../../sim/mesh/loads.ts';
import { alive, type MeshOptions, runFor } from '../../../sim/mesh/mesh.ts';
import { release, releaseMesh, service } from './releases.ts';

export const MINUTE = 60_000;
export const REPLICA_BYTES = 300 * 2 ** 20;
/** A fifth of the usual waits. */
export const SHORT_WAITS = { autoscaleWarmUpMs: MINUTE, autoscaleCalmMs: 2 * MINUTE };

export function web(replicas: number, setting: string | null, image = 'web:1'): ServiceSpec {
  const spec = service(image, replicas);
  return setting === null ? spec : { ...spec, Labels: { [AUTOSCALE_LABEL]: setting } };
}

const replicaNumber = ({ claim }: { claim: string }): number => Number(slotIndex(splitClaimId(claim).slot));

export const replicasOn = (host: Host): number[] =>
  serving(host)
    .filter(({ name }) => name.startsWith('web.'))
    .map(replicaNumber);

export function visitedMesh(hosts: number, options: Partial<MeshOptions> = {}, startUpMs = 0) {
  const { firstTaskMs, laterTaskMs } = DEFAULT_TUNABLES;
  const mesh = releaseMesh(hosts, {
    ...options,
    tunables: { firstTaskMs, laterTaskMs, ...options.tunables },
  });
  const visitors = { cores: (_host: Host): number => 0 };
  /** what other programs use of a host */
  const others = new Map<Host, Partial<LoadReading>>();
  /** the numbers of the replicas that work on a long job */
  const jobs = new Set<number>();
  measureLoads(mesh, {
    ofHost: (host) => others.get(host) ?? {},
    bytesOf: () => REPLICA_BYTES,
    demand: {
      coresOf: (_name, host) => visitors.cores(host),
      startUpMs,
      hasJob: ({ seen }) => jobs.has(replicaNumber(seen)),
    },
  });
  /** The number of the highest replica that serves. */
  const count = (side = mesh.hosts): number => Math.max(0, ...side.flatMap(replicasOn));
  return {
    mesh,
    others,
    jobs,
    count,
    visit(cores: number | ((host: Host) => number)): void {
      visitors.cores = typeof cores === 'number' ? () => cores : cores;
    },
    deploy: (...specs: ServiceSpec[]) => release(mesh, alive(mesh)[0]!, specs),
    /** Runs the mesh, and lists the counts that it goes through. */
    countsDuring(ms: number): number[] {
      const counts = [count()];
      for (let left = ms; left > 0; left -= 5_000) {
        runFor(mesh, 5_000);
        if (count() !== counts.at(-1)) counts.push(count());
      }
      return counts;
    },
  };
}

export type Visited = ReturnType<typeof visitedMesh>;
