/** Reads the kernel's rules of all programs, except those of the older flavour of iptables. */
import { NFT_PORTS_TABLE, NFT_SERVICE_IP_TABLE, NFT_TABLE } from '../../base/system/link-names.ts';
import { execTool } from '../../base/system/tools.ts';

export interface NftChain {
  /** `inet filter` */
  table: string;
  name: string;
  /** undefined: the chain changes addresses, or only other chains lead to it */
  hook?: string;
  isDropping: boolean;
  rules: string[];
}

/** Leaves out counts, and the elements of sets, which may be very many. */
export const readNftChains = async (): Promise<NftChain[]> =>
  parseNftChains(await execTool('nft', ['-s', '-t', 'list', 'ruleset']));

export const isOurNftChain = ({ table }: NftChain): boolean =>
  [NFT_TABLE, NFT_PORTS_TABLE, NFT_SERVICE_IP_TABLE].includes(table.split(' ')[1] ?? '');

/** Lists the chains in the output of `nft list ruleset`. */
export function parseNftChains(listed: string): NftChain[] {
  const chains: NftChain[] = [];
  let table = '';
  let chain: NftChain | undefined;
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
