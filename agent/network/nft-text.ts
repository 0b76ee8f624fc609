/** Parts of rules in the language of nftables, which several of our tables use. */
import type { Resident } from '../../protocol/network/circles.ts';

/** Deletes a table. It is added first, since deleting a missing table is an error. */
export const emptied = (family: string, table: string): string =>
  `table ${family} ${table}\ndelete table ${family} ${table}\n`;

export const elementsOf = (elements: readonly string[]): string =>
  elements.length === 0 ? '' : `elements = { ${elements.join(', ')} };`;

/** Gives a set its size too, since the kernel then takes a hash table that is quicker and cannot grow. */
const sized = (elements: readonly string[]): string =>
  `size ${Math.max(1, elements.length)}; ${elementsOf(elements)}`;

export const setOf = (name: string, addresses: readonly string[]): string =>
  `set ${name} { type ipv4_addr; ${sized(addresses)} }`;

/**
 * Makes a map that leads from the address of each container to a chain with one rule for each of its networks. Containers
 * on the same networks share a chain.
 */
export function byResident(
  name: string,
  residents: readonly Resident[],
  ruleOf: (circle: number) => string,
): string {
  const chainOf = (circles: readonly number[]): string => `${name}_${circles.join('_')}`;
  const chains = new Map(residents.map(({ circles }) => [chainOf(circles), circles]));
  const verdicts = residents.map(({ address, circles }) => `${address} : jump ${chainOf(circles)}`);
  return [
    ...[...chains].map(([chain, circles]) => `chain ${chain} { ${circles.map(ruleOf).join('; ')}; }`),
    `map ${name} { type ipv4_addr : verdict; ${sized(verdicts)} }`,
  ].join('\n  ');
}
