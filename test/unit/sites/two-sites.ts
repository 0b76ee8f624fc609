/** A mesh in virtual time with rented hosts and a site `home`, and the stack `shop` on it. */

import { parseAddressRange } from '../../../protocol/base/addresses/range.ts';
import type { Placement, ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import { STACK_SITE_LABEL } from '../../../protocol/base/formats/labels.ts';
import { runningPlans } from '../../../sim/engine/writers.ts';
import { type Mesh, runFor } from '../../../sim/mesh/mesh.ts';
import { withStandbys } from '../../../sim/workload/standbys.ts';
import { told } from '../mesh/findings.ts';
import { release } from '../mesh/releases.ts';
import { hostOf, readyMesh } from '../mesh/scenario.ts';

export const RETURN_MS = 40_000;

/** The rented hosts come first, and only they have public addresses. */
export const twoSites = (rented: number, atHome: number, workers: string[] = []): Mesh =>
  readyMesh(rented + atHome, {
    range: parseAddressRange('10.208.0.0/12')!,
    tunables: { siteReturnMs: RETURN_MS, rebalanceAfterMs: 5_000 },
    home: Array.from({ length: atHome }, (_, index) => `h${rented + index + 1}`),
    workers,
  });

export const app = (name: string, replicas = 1): ServiceSpec => ({
  ...withStandbys(`shop_${name}`, [], null, { image: `${name}:1`, replicas }),
  EndpointSpec: {},
});

/** The volume has the name of its service. */
export const stored = (name: string, copies = 0): ServiceSpec =>
  withStandbys(`shop_${name}`, [name], copies ? { copies, everyMs: 2_000 } : null, { image: `${name}:1` });

export const placed = (spec: ServiceSpec, Placement: Placement): ServiceSpec => ({
  ...spec,
  TaskTemplate: { ...spec.TaskTemplate, Placement },
});
export const pinned = (spec: ServiceSpec, host: string): ServiceSpec =>
  placed(spec, { Constraints: [`node.hostname==${host}`] });

export const at = (site: string, ...specs: ServiceSpec[]): ServiceSpec[] =>
  specs.map((spec) => ({ ...spec, Labels: { ...spec.Labels, [STACK_SITE_LABEL]: site } }));

/** Deploys on h1, lets the tasks start, and returns the notes. */
export function deployShop(mesh: Mesh, services: ServiceSpec[]): string {
  const results = release(mesh, hostOf(mesh, 1), services, undefined, 'shop');
  runFor(mesh, 10_000);
  return told(results);
}

/** Names the host of each running container of these services. */
export const hostsOf = (mesh: Mesh, ...names: string[]): string =>
  mesh.hosts
    .flatMap(({ name, engine }) =>
      runningPlans(engine).flatMap(({ image }) =>
        names.some((one) => image.startsWith(`${one}:`)) ? name : [],
      ),
    )
    .join(' ');
