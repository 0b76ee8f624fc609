/**
 * The firewall rules for frames that are not addressed to one container: multicast, broadcast, and protocols
 * other than IPv4. All networks of a host share one bridge, so these rules decide by the veth through which a
 * frame leaves (rule L12).
 */
import { blockCidr, ipBlockOf } from '../../../protocol/base/addresses/range.ts';
import type { OverlayPlan } from '../../../protocol/network/overlay/plan.ts';
import { BRIDGES, quotedList } from '../../base/system/link-names.ts';
import type { VethAddresses } from './link-addresses.ts';
import { nftElements } from './nft-text.ts';

const TO_GROUP = 'meta pkttype { broadcast, multicast }';

/**
 * Matches frames that the bridge has checked already. They meet the rules of routing only where bridged
 * packets pass the firewall.
 */
export const MATCH_BRIDGED_MULTICAST = `${TO_GROUP} iifname { ${quotedList(BRIDGES)} } oifname { ${quotedList(BRIDGES)} }`;

export const matchLocalMulticast = ({ block }: OverlayPlan): string =>
  `${TO_GROUP} ip saddr ${blockCidr(block)}`;

/**
 * Rules for the remaining frames. They match our veths, since the chain `forward` sees the frames of all
 * bridges of the host, and not every kernel can match the name of a bridge.
 */
export const NON_IPV4_FRAME_RULES = `meta protocol arp accept
    iifname @links goto hearing
    oifname @links goto hearing`;

/**
 * Returns the chain `hearing`, which passes these frames only within a network. A container whose veth is not
 * known yet receives none, but its own frames pass by their source address.
 */
export function multicastRules({ block, residents }: OverlayPlan, addresses: VethAddresses): string {
  const linkSet = (name: string, isMember: (address: string) => boolean): string => {
    const links = [...addresses].flatMap(([link, address]) => (isMember(address) ? `"${link}"` : []));
    return `set ${name} { type ifname; ${nftElements(links)} }`;
  };
  const sets = [linkSet('links', (address) => ipBlockOf(address) === block)];
  const rules: string[] = [];
  for (const at of new Set(residents.flatMap(({ circles }) => circles))) {
    const members = residents.flatMap(({ address, circles }) => (circles.includes(at) ? address : []));
    if (members.length < 2) continue;
    sets.push(linkSet(`links${at}`, (address) => members.includes(address)));
    rules.push(`oifname @links${at} iifname @links${at} accept`);
    rules.push(`oifname @links${at} iifname != @links ip saddr @circle${at} accept`);
  }
  return `${sets.join('\n  ')}
  chain hearing { ${[...rules, 'drop'].join('; ')}; }`;
}
