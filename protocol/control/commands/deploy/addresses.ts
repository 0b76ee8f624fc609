/** Says which clients still get the addresses of containers in place of virtual IPs (rules L3, L4). */

import type { ServiceSpec } from '../../../base/contract/spec.ts';
import { METRICS_LABEL } from '../../../base/formats/labels.ts';
import type { State } from '../../../base/state.ts';
import { liveHosts } from '../../../membership/verdict/view.ts';
import { blockOf } from '../../../model/leases.ts';
import { canHaveAddresses, saysDnsrr, storedBlock } from '../../../model/services/addresses.ts';
import type { Service } from '../../../model/services/read.ts';

/** One service of a deploy. `held`: the service before the deploy; undefined if it is new. */
export interface Deployed {
  spec: ServiceSpec;
  held: Service | undefined;
}

/** Returns the notes of a whole deploy, after its rows are written. */
export function addressNotes(state: State, deployed: readonly Deployed[]): string[] {
  const overlay = liveHosts(state).filter((host) => blockOf(state, host) !== undefined);
  const readers = deployed.filter(({ spec }) => spec.Labels?.[METRICS_LABEL] === 'true');
  if (overlay.length === 0)
    return readers.map(({ spec }) => `${spec.Name} cannot read metrics: no host has the overlay network`);
  const wanting = deployed.filter(({ spec }) => canHaveAddresses(spec) && !saysDnsrr(spec));
  const without = wanting.filter(({ held }) => held && storedBlock(state.table, held.id) === null);
  return without.length > 0 ? [keptAnswers(without.map(({ spec }) => spec.Name))] : [];
}

const keptAnswers = (names: readonly string[]): string =>
  `${names.join(', ')}: deployed by a version before 0.3, so clients get addresses that change with each container; ` +
  'run `shoal deploy` with `deploy: {endpoint_mode: vip}` for a stable virtual IP (no container is replaced), or `dnsrr` to keep the current behaviour';
