/**
 * Finds rules of other programs that the fast path would skip. A host with such rules takes no fast path, so
 * that they still apply.
 */
import { parseSubnet, subnetContains } from '../../../protocol/base/addresses/subnet.ts';
import { isOurNftChain, type NftChain } from './ruleset.ts';

/** Netfilter hooks on the slow path between a container and the tunnel, by nftables family. */
const HOOKS: Readonly<Record<string, readonly string[]>> = {
  ip: ['prerouting', 'forward', 'postrouting'],
  inet: ['prerouting', 'forward', 'postrouting'],
  bridge: ['prerouting', 'input', 'output', 'postrouting'],
};

/**
 * Matches what follows the addresses in our own accept rules. Each version of `nft` prints their comment
 * differently.
 */
const ONLY_ACCEPTS = /^(?:counter|xt match|#|xt_comment|"?comment"?|"shoal"| )*accept(?: comment "shoal")?$/;

/**
 * Matches rules for one device that is neither ours nor a container's, such as `-i eth0`. They see no packet
 * of the fast path.
 */
const FOR_OTHER_DEVICE = /^(?:ip [sd]addr (?:!= )?\S+ )*[io]ifname "(?!shoal|veth)[^"*]+" /;

/**
 * A chain's effect on packets between containers. `accepts`: all pass. `returns`: none is dropped or changed.
 * `acts`: some may be.
 */
type Outcome = 'accepts' | 'returns' | 'acts';

/**
 * Returns the first chain that may do something else than accept packets within `range`. Undefined: none
 * does.
 */
export function chainSkippedByFastPath(chains: readonly NftChain[], range: string): NftChain | undefined {
  const within = `ip saddr ${range} ip daddr ${range} `;
  const acceptsAll = (rule: string): boolean =>
    rule.startsWith(within) && ONLY_ACCEPTS.test(rule.slice(within.length));
  const outcomeOf = ({ table, rules }: NftChain): Outcome => {
    let mayReturn = false;
    for (const rule of rules) {
      const target = /^(?:counter )?jump (\S+)$/.exec(rule)?.[1];
      const next = chains.find((chain) => chain.table === table && chain.name === target);
      const outcome = next && outcomeOf(next);
      if (outcome === 'accepts' || acceptsAll(rule)) return mayReturn ? 'returns' : 'accepts';
      if (returnsAll(rule, range)) break;
      if (/\breturn$/.test(rule)) mayReturn = true;
      else if (outcome !== 'returns' && !/\baccept$/.test(rule) && !FOR_OTHER_DEVICE.test(rule))
        return 'acts';
    }
    return 'returns';
  };
  return chains.find((chain) => {
    const isOnTheWay = HOOKS[chain.table.split(' ')[0] ?? '']?.includes(chain.hook ?? '');
    if (!isOnTheWay || isOurNftChain(chain)) return false;
    const outcome = outcomeOf(chain);
    return outcome === 'acts' || (outcome === 'returns' && chain.isDropping);
  });
}

/**
 * True for a RETURN without conditions, or for all senders of a subnet that contains the range, as ufw-docker
 * has it.
 */
function returnsAll(rule: string, range: string): boolean {
  const [whole, senders = '0.0.0.0/0'] = /^(?:ip saddr (\S+) )?(?:counter )?return$/.exec(rule) ?? [];
  const [outer, inner] = [parseSubnet(senders), parseSubnet(range)];
  if (whole === undefined || !outer || !inner) return false;
  return outer.mask <= inner.mask && subnetContains(outer, inner.address);
}
