/**
 * The words for what visitors get at domains and published ports, which the command line and the console
 * share.
 */
import type { Problem } from '../contract/problems.ts';
import type { DomainOrPortHealth } from '../contract/status.ts';
import { shortList } from '../text/few-of.ts';

export const ADDRESS_HEALTH_WORDS: Record<DomainOrPortHealth['health'], string> = {
  down: 'down',
  failing: 'failing',
  'at-risk': 'at risk',
  serving: 'serving',
  stopped: 'stopped',
};

const WORST_FIRST = Object.keys(ADDRESS_HEALTH_WORDS);
const MAX_NAMES = 5;

export const sortByWorstHealth = <T extends DomainOrPortHealth>(addresses: readonly T[]): T[] =>
  addresses.toSorted((a, b) => WORST_FIRST.indexOf(a.health) - WORST_FIRST.indexOf(b.health));

export const addressDisplayName = ({ type, name }: DomainOrPortHealth): string =>
  type === 'port' ? `port ${name}` : name;

/**
 * Returns lines such as `shop.test is down: ...`, the worst first. Addresses with the same fault share one.
 */
export function outageLines(addresses: readonly DomainOrPortHealth[]): string[] {
  const troubled = sortByWorstHealth(addresses).filter(({ reason }) => reason !== null);
  const groups = Map.groupBy(troubled, ({ health, reason }) => `${ADDRESS_HEALTH_WORDS[health]}: ${reason}`);
  return [...groups].map(([fault, alike]) => {
    const names = [...new Set(alike.map(addressDisplayName))];
    return `${shortList(names, MAX_NAMES)} ${names.length === 1 ? 'is' : 'are'} ${fault}`;
  });
}

export const problemOutageLines = (problems: readonly Problem[]): string[] =>
  outageLines(problems.flatMap(({ addresses = [] }) => addresses));
