/** Returns the blocks of virtual IPs that are in use (rules L3, L4). */

import { chooseBlock } from '../../base/addresses/service-block.ts';
import type { DeployResult } from '../../base/contract/results.ts';
import type { State } from '../../base/state.ts';
import { sameValue } from '../../base/wire/same.ts';
import { ADDRESSES_GROUP, saysVip, storedBlock } from '../../model/services/addresses.ts';
import { listing } from '../../model/services/changes.ts';
import { liveServices } from '../../model/services/read.ts';
import { writeGroup } from '../../model/services/write.ts';
import type { Origin, Step } from '../guards/change.ts';

/** `giveAddresses` adds to the set, so a deploy reads them only once. */
export const takenBlocks = ({ table }: State): Set<number | null> =>
  new Set(liveServices(table).map((id) => storedBlock(table, id)));

function giveAddresses(state: State, id: string, name: string, taken: Set<number | null>): void {
  const block = chooseBlock(name, taken);
  taken.add(block);
  writeGroup(state, id, ADDRESSES_GROUP, block);
}

/** Gives virtual IPs to a new service, and to a service stored by an older shoal that now asks for them (rule L4). The row gets the stamp of the service's other rows, so that all make one event. */
export function withAddresses(
  state: State,
  result: DeployResult,
  { spec, held }: Step,
  origin: Origin,
  taken: Set<number | null>,
): DeployResult {
  if (storedBlock(state.table, result.id) !== null) return result;
  // A restore, and a Docker client that scales a service, only repeat the stored endpoint mode: that is no request.
  const isAsked =
    saysVip(spec) && origin !== 'restore' && !(origin === 'docker' && held && saysVip(held.spec));
  if (held && !isAsked) return result;
  giveAddresses(state, result.id, spec.Name, taken);
  if (!held) return result;
  const { changeList = [] } = result;
  const mode = { kind: 'setting', text: 'endpoint mode' } as const;
  const changes = changeList.some((one) => sameValue(one, mode)) ? changeList : [...changeList, mode];
  return { ...result, result: 'updated', changed: [...result.changed, ADDRESSES_GROUP], ...listing(changes) };
}
