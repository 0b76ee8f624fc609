/** Parts of rules in the language of nftables, which several of our tables use. */
import { addressInBlock, type IpBlock } from '../../../protocol/base/addresses/range.ts';
import type { LocalNetworkMember } from '../../../protocol/network/overlay/member-sets.ts';

/** Deletes a table. It is added first, since deleting a missing table is an error. */
export const nftDeleteTable = (family: string, table: string): string =>
  `table ${family} ${table}\ndelete table ${family} ${table}\n`;

export const nftElements = (elements: readonly string[]): string =>
  elements.length === 0 ? '' : `elements = { ${elements.join(', ')} };`;

/** Gives a set its size too, since the kernel then takes a hash table that is quicker and cannot grow. */
const sized = (elements: readonly string[]): string =>
  `size ${Math.max(1, elements.length)}; ${nftElements(elements)}`;

export const nftAddressSet = (name: string, addresses: readonly string[]): string =>
  `set ${name} { type ipv4_addr; ${sized(addresses)} }`;

/**
 * Returns a set of blocks, to be matched after `NFT_BLOCK_MASK`. An interval set would be shorter, but it is
 * empty for a moment after the transaction that creates it, and packets would then meet the wrong rules.
 */
export const nftBlockSet = (name: string, blocks: readonly IpBlock[]): string =>
  nftAddressSet(
    name,
    blocks.map((block) => addressInBlock(block, 0)),
  );

/** Masks an address to its block: `ip daddr ${NFT_BLOCK_MASK} == @blocks`. */
export const NFT_BLOCK_MASK = '& 255.255.255.0';

/**
 * Makes a map that leads from the address of each container to a chain with one rule for each of its
 * networks. Containers on the same networks share a chain, which ends with the rules `last`.
 */
export function nftVerdictMap(
  name: string,
  residents: readonly LocalNetworkMember[],
  ruleOf: (circle: number) => string,
  last: readonly string[] = [],
): string {
  const chainOf = (circles: readonly number[]): string => `${name}_${circles.join('_')}`;
  const chains = new Map(residents.map(({ circles }) => [chainOf(circles), circles]));
  const verdicts = residents.map(({ address, circles }) => `${address} : jump ${chainOf(circles)}`);
  return [
    ...[...chains].map(
      ([chain, circles]) => `chain ${chain} { ${[...circles.map(ruleOf), ...last].join('; ')}; }`,
    ),
    `map ${name} { type ipv4_addr : verdict; ${sized(verdicts)} }`,
  ].join('\n  ');
}
