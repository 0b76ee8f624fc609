/** Says which clients still get the addresses of containers in place of virtual IPs (rules L3, L4). */

import { READS_METRICS_LABEL } from '../../base/formats/labels.ts';
import type { State } from '../../base/state.ts';
import { liveHosts } from '../../membership/verdict/view.ts';
import { blockOfHost } from '../../model/leases.ts';
import { canHaveVirtualIps, isDnsrrMode, storedVipBlock } from '../../model/services/addresses.ts';
import type { Change } from '../guards/change.ts';

const hasOverlay = (state: State): boolean =>
  liveHosts(state).some((host) => blockOfHost(state, host) !== undefined);

export function metricsNeedOverlayNotes(state: State, { services }: Change): string[] {
  const readers = hasOverlay(state)
    ? []
    : services.filter(({ spec }) => spec.Labels?.[READS_METRICS_LABEL] === 'true');
  return readers.map(({ spec }) => `${spec.Name} cannot read metrics: no host has the overlay network`);
}

export function noVirtualIpNotes(state: State, { services: deployed }: Change): string[] {
  if (!hasOverlay(state)) return [];
  const wanting = deployed.filter(({ spec }) => canHaveVirtualIps(spec) && !isDnsrrMode(spec));
  const without = wanting.filter(({ held }) => held && storedVipBlock(state.table, held.id) === null);
  return without.length > 0 ? [keptAnswers(without.map(({ spec }) => spec.Name))] : [];
}

const keptAnswers = (names: readonly string[]): string =>
  `${names.join(', ')}: deployed by a version before 0.3, so clients get addresses that change with each container; ` +
  'run `shoal deploy` with `deploy: {endpoint_mode: vip}` for a stable virtual IP (no container is replaced), or `dnsrr` to keep the current behaviour';
