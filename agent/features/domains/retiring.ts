/** Looks up which domains go offline with some hosts (rule E27). */

import { sampleName } from '../../../protocol/base/formats/route.ts';
import type { HostId } from '../../../protocol/base/identity.ts';
import type { State } from '../../../protocol/base/state.ts';
import { fewOf } from '../../../protocol/base/text/few-of.ts';
import { offlineWarning, remainingEntrances } from '../../../protocol/network/domains/retired.ts';
import { publicAddressesOf } from '../../../protocol/network/domains/zones/hosts.ts';
import { nameTargets } from '../../../protocol/views/queries/visits.ts';
import { recordsOf } from '../../../protocol/views/queries/zones.ts';
import type { Core } from '../../loop/core.ts';
import { addressesOf } from './public-dns.ts';

/** Leaves out the domains whose records the mesh itself will point to another host. */
function namesToCheck(state: State, going: readonly HostId[]): string[] {
  const hasSuccessor = remainingEntrances(state, going).some((host) => publicAddressesOf(state, host)[0]);
  const follows = (name: string): boolean => {
    const { records, faults } = recordsOf(state, name);
    return hasSuccessor && records !== undefined && records.state !== 'foreign' && faults.length === 0;
  };
  return nameTargets(state).flatMap(({ name }) => (follows(name) ? [] : name));
}

/** `offline` has a line for each such domain. `warnings` adds one for the domains that could not be looked up. */
export async function domainsWithout(
  { loop }: Pick<Core, 'loop'>,
  going: readonly HostId[],
): Promise<{ offline: string[]; warnings: string[] }> {
  const names = loop.read((state) => namesToCheck(state, going));
  const records = await Promise.all(names.map((name) => addressesOf(sampleName(name))));
  const offline = loop.read((state) =>
    names.flatMap((name, at) => offlineWarning(state, going, name, records[at] ?? []) ?? []),
  );
  const unknown = names.filter((_, at) => records[at] === null);
  if (unknown.length === 0) return { offline, warnings: offline };
  const unchecked = `DNS did not answer for ${fewOf(unknown)}: check that the records lead to another host`;
  return { offline, warnings: [...offline, unchecked] };
}
