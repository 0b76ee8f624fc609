/** Reads the kernel's rules of all programs, except those of the older flavour of iptables. */
import { ADDRESSES_TABLE, PORTS_TABLE, TABLE } from '../../base/system/link-names.ts';
import { run } from '../../base/system/tools.ts';

export interface Chain {
  /** `inet filter` */
  table: string;
  name: string;
  /** undefined: the chain changes addresses, or only other chains lead to it */
  hook?: string;
  isDropping: boolean;
  rules: string[];
}

/** Leaves out counts, and the elements of sets, which may be very many. */
export const readChains = async (): Promise<Chain[]> =>
  chainsIn(await run('nft', ['-s', '-t', 'list', 'ruleset']));

export const isOurs = ({ table }: Chain): boolean =>
  [TABLE, PORTS_TABLE, ADDRESSES_TABLE].includes(table.split(' ')[1] ?? '');

/** Lists the chains in the output of `nft list ruleset`. */
export function chainsIn(listed: string): Chain[] {
  const chains: Chain[] = [];
  let table = '';
  let chain: Chain | undefined;
  for (const line of listed.split('\n')) {
    table = /^table (\S+ \S+) \{/.exec(line)?.[1] ?? table;
    const name = /^\tchain (\S+) \{/.exec(line)?.[1];
    const hook = /^\t\ttype filter hook (\w+) /.exec(line)?.[1];
    if (name !== undefined) {
      chain = { table, name, isDropping: false, rules: [] };
      chains.push(chain);
    } else if (line === '\t}') chain = undefined;
    else if (chain && hook !== undefined)
      Object.assign(chain, { hook, isDropping: line.includes('policy drop') });
    else chain?.rules.push(line.trim());
  }
  return chains;
}
