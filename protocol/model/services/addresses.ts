/**
 * Tells which services have addresses that outlive their containers, and reads the row that gives them
 * (rule L3). Two services that are created on two sides of a partition get the same block once in 900,000
 * times, and the older one keeps it.
 */
import type { IpBlock } from '../../base/addresses/range.ts';
import { isServiceIpBlock } from '../../base/addresses/service-block.ts';
import type { ServiceSpec } from '../../base/contract/spec.ts';
import { latestEntry, type Table } from '../../rows/records/table.ts';
import { hasNetworkMode } from './options/network-mode.ts';
import { isJobModeOrOneOff } from './parts.ts';

/**
 * The field group with the block of a service. The block is no part of the specification, so a new one
 * replaces no container.
 */
export const VIP_BLOCK_GROUP = 'Addresses';

/** Null: an older version has created the service, and no deploy has asked for addresses since (rule L4). */
export function storedVipBlock(table: Table, id: string): IpBlock | null {
  const block = latestEntry(table, 'service', id, VIP_BLOCK_GROUP)?.body.value;
  return isServiceIpBlock(block) ? block : null;
}

/** False for jobs and commands of `shoal run`, which end, and for containers outside the overlay network. */
export const canHaveVirtualIps = (spec: ServiceSpec): boolean =>
  !isJobModeOrOneOff({ spec }) && !hasNetworkMode(spec);

export const isVipMode = (spec: ServiceSpec): boolean => spec.EndpointSpec?.Mode === 'vip';

export const isDnsrrMode = (spec: ServiceSpec): boolean => spec.EndpointSpec?.Mode === 'dnsrr';
