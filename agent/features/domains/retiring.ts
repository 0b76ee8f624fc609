/** Looks up which domains go offline with some hosts (rule E27). */

import { sampleDomainName } from '../../../protocol/base/formats/route.ts';
import type { HostId } from '../../../protocol/base/identity.ts';
import type { State } from '../../../protocol/base/state.ts';
import { shortList } from '../../../protocol/base/text/few-of.ts';
import { domainOfflineWarning, remainingEntranceHosts } from '../../../protocol/network/domains/retired.ts';
import { publicAddressesOf } from '../../../protocol/network/domains/zones/hosts.ts';
import { domainsToTestVisit } from '../../../protocol/views/queries/visits.ts';
import { domainRecordsInfo } from '../../../protocol/views/queries/zones.ts';
import type { Core } from '../../loop/core.ts';
import { resolveAddresses } from './public-dns.ts';

/** Leaves out the domains whose records the mesh itself will point to another host. */
function namesToCheck(state: State, going: readonly HostId[]): string[] {
  const hasSuccessor = remainingEntranceHosts(state, going).some((host) => publicAddressesOf(state, host)[0]);
  const follows = (name: string): boolean => {
    const { records, faults } = domainRecordsInfo(state, name);
    return hasSuccessor && records !== undefined && records.state !== 'foreign' && faults.length === 0;
  };
  return domainsToTestVisit(state).flatMap(({ name }) => (follows(name) ? [] : name));
}

/**
 * `offline` has a line for each such domain. `warnings` adds one for the domains that could not be looked up.
 */
export async function offlineDomainWarnings(
  { loop }: Pick<Core, 'loop'>,
  going: readonly HostId[],
): Promise<{ offline: string[]; warnings: string[] }> {
  const names = loop.read((state) => namesToCheck(state, going));
  const records = await Promise.all(names.map((name) => resolveAddresses(sampleDomainName(name))));
  const offline = loop.read((state) =>
    names.flatMap((name, at) => domainOfflineWarning(state, going, name, records[at] ?? []) ?? []),
  );
  const unknown = names.filter((_, at) => records[at] === null);
  if (unknown.length === 0) return { offline, warnings: offline };
  const unchecked = `DNS did not answer for ${shortList(unknown)}: check that the records lead to another host`;
  return { offline, warnings: [...offline, unchecked] };
}
