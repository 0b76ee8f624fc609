/** Returns the blocks of virtual IPs that are in use (rules L3, L4). */

import { chooseServiceIpBlock } from '../../base/addresses/service-block.ts';
import type { DeployResult } from '../../base/contract/results.ts';
import type { State } from '../../base/state.ts';
import { sameValue } from '../../base/wire/same.ts';
import { isVipMode, storedVipBlock, VIP_BLOCK_GROUP } from '../../model/services/addresses.ts';
import { changeListFields } from '../../model/services/changes.ts';
import { existingServiceIds } from '../../model/services/read.ts';
import { writeGroup } from '../../model/services/write.ts';
import type { ChangeOrigin, ChangeStep } from '../guards/change.ts';

/** `giveAddresses` adds to the set, so a deploy reads them only once. */
export const takenVipBlocks = ({ table }: State): Set<number | null> =>
  new Set(existingServiceIds(table).map((id) => storedVipBlock(table, id)));

function giveAddresses(state: State, id: string, name: string, taken: Set<number | null>): void {
  const block = chooseServiceIpBlock(name, taken);
  taken.add(block);
  writeGroup(state, id, VIP_BLOCK_GROUP, block);
}

/**
 * Gives virtual IPs to a new service, and to a service stored by an older shoal that now asks for them
 * (rule L4). The row gets the stamp of the service's other rows, so that all make one event.
 */
export function assignVirtualIps(
  state: State,
  result: DeployResult,
  { spec, held }: ChangeStep,
  origin: ChangeOrigin,
  taken: Set<number | null>,
): DeployResult {
  if (storedVipBlock(state.table, result.id) !== null) return result;
  // A restore, and a Docker client that scales a service, only repeat the stored endpoint mode: that is no
  // request.
  const isAsked =
    isVipMode(spec) && origin !== 'restore' && !(origin === 'docker' && held && isVipMode(held.spec));
  if (held && !isAsked) return result;
  giveAddresses(state, result.id, spec.Name, taken);
  if (!held) return result;
  const { changeList = [] } = result;
  const mode = { kind: 'setting', text: 'endpoint mode' } as const;
  const changes = changeList.some((one) => sameValue(one, mode)) ? changeList : [...changeList, mode];
  return {
    ...result,
    result: 'updated',
    changed: [...result.changed, VIP_BLOCK_GROUP],
    ...changeListFields(changes),
  };
}
