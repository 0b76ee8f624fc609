/** Checks the labels that decide how a host is reached: its site and its public address (rules T13, T14). */

import type { Failure } from '../../../base/contract/errors.ts';
import { failure } from '../../../base/failures/errors.ts';
import { HOST_SITE_LABEL, PUBLIC_ADDRESS_LABEL } from '../../../base/formats/labels.ts';
import { isPublicIpv4, readPublicAddresses } from '../../../base/formats/public-address.ts';
import { SITE_NAME_PATTERN, SITE_NAME_SYNTAX } from '../../../base/formats/site-name.ts';
import type { HostId } from '../../../base/identity.ts';
import type { State } from '../../../base/state.ts';
import { SITES_NEED_ENCRYPTION_TEXT, WIREGUARD_PORT } from '../../../base/words/encryption.ts';
import { hostsBehindNat, ONE_NAT_SITE_MESSAGE } from '../../../membership/verdict/behind-nat.ts';
import { publicIpOf, reachabilityBetween } from '../../../membership/verdict/reachability.ts';
import { siteOf } from '../../../membership/verdict/sites.ts';
import { hostBody, hostName, labelsOf, presentHosts } from '../../../membership/verdict/view.ts';
import { ENCRYPTION_OBJECT_NAME } from '../../../model/objects/types/encryption.ts';
import { listHostNames } from '../../../network/overlay/changeover.ts';
import { isMeshEncryptionOn } from '../../../network/overlay/encrypted.ts';
import { labelGroup } from '../../../rows/records/label.ts';
import { unfinishedUpgradeFailure } from '../during-upgrade.ts';
import { setEncryption } from '../objects/encryption.ts';

/** Values by group; undefined removes a label. */
export type LabelChanges = [group: string, value: string | undefined][];

/** Refuses the changes, or turns encryption on if they need it. Returns notes for the operator. */
export function prepareSiteChange(state: State, host: HostId, changes: LabelChanges): string[] | Failure {
  const changeOf = (key: string) => changes.findLast(([group]) => group === labelGroup(key));
  const [newSite, newAddress] = [changeOf(HOST_SITE_LABEL), changeOf(PUBLIC_ADDRESS_LABEL)];
  if (!newSite && !newAddress) return [];
  const site = newSite ? (newSite[1] ?? '') : siteOf(state, host);
  const address = newAddress ? newAddress[1] : labelsOf(state, host)[PUBLIC_ADDRESS_LABEL];
  const isGiven = newSite !== undefined && site !== '';
  if (isGiven && !SITE_NAME_PATTERN.test(site))
    return failure('BAD_REQUEST', `label ${HOST_SITE_LABEL}: write ${SITE_NAME_SYNTAX}`);

  const apart = isPublicWith(state, host, address)
    ? []
    : hostsBehindNat(state).filter((other) => other !== host && siteOf(state, other) !== site);
  const strangers = apart.filter((other) => siteOf(state, other) !== siteOf(state, host));
  const name = hostName(state, host);
  if (strangers.length > 0)
    return failure(
      'NOT_ALLOWED',
      `neither ${name} nor ${listHostNames(state, strangers)} would have a public address, and ${ONE_NAT_SITE_MESSAGE}: give them the same site if they are on one network, or give cloud hosts the label ${PUBLIC_ADDRESS_LABEL}=ADDRESS`,
    );
  const notes = lostTunnelNotes(state, host, site);
  if (apart.length > 0)
    notes.push(`${ONE_NAT_SITE_MESSAGE}: make the same change for ${listHostNames(state, apart)}`);
  if (!isGiven || isMeshEncryptionOn(state)) return notes;
  const refusal =
    unfinishedUpgradeFailure(state) ?? setEncryption(state, ENCRYPTION_OBJECT_NAME, { isOn: true });
  if (refusal) return failure(refusal.code, `${SITES_NEED_ENCRYPTION_TEXT}, but ${refusal.message}`);
  return [...notes, `encryption is now on: open UDP ${WIREGUARD_PORT} on the hosts with public addresses`];
}

function isPublicWith(state: State, host: HostId, label = ''): boolean {
  const { address = '', publicAddress = '' } = hostBody(state, host) ?? {};
  return [address, publicAddress, ...(readPublicAddresses(label) ?? [])].some(isPublicIpv4);
}

/**
 * Warns if the new site has hosts that were reached through a tunnel. This is no refusal, since the hosts may
 * have moved to one network.
 */
function lostTunnelNotes(state: State, host: HostId, site: string): string[] {
  const isBehindNat = publicIpOf(state, host) === undefined;
  const hasTunnel = (other: HostId) =>
    (isBehindNat ? reachabilityBetween(state, other, host) : reachabilityBetween(state, host, other)) ===
    'tunnel';
  const joined = presentHosts(state).filter((other) => siteOf(state, other) === site && hasTunnel(other));
  if (joined.length === 0) return [];
  return [
    `${hostName(state, host)} is now at the site of ${listHostNames(state, joined)}, which works only if no NAT is between them: check with \`shoal doctor --network\``,
  ];
}
