/** Finds rules of other programs that the fast path would skip. A host with such rules takes no fast path, so that they still apply. */
import { type Chain, isOurs } from './ruleset.ts';

/** Netfilter hooks on the slow path between a container and the tunnel, by nftables family. */
const HOOKS: Readonly<Record<string, readonly string[]>> = {
  ip: ['prerouting', 'forward', 'postrouting'],
  inet: ['prerouting', 'forward', 'postrouting'],
  bridge: ['prerouting', 'input', 'output', 'postrouting'],
};

/** Matches what follows the addresses in our own openings. Each version of `nft` prints their comment in another way. */
const ONLY_ACCEPTS = /^(?:counter|xt match|#|xt_comment|"?comment"?|"shoal"| )*accept(?: comment "shoal")?$/;

/** Returns the first chain that may do something else than accept packets within `range`. Undefined: none does. */
export function skippedChain(chains: readonly Chain[], range: string): Chain | undefined {
  const within = `ip saddr ${range} ip daddr ${range} `;
  const acceptsAll = (rule: string): boolean =>
    rule.startsWith(within) && ONLY_ACCEPTS.test(rule.slice(within.length));
  /** `atEnd`: the result for packets that reach the end of the chain */
  const accepts = ({ table, rules }: Chain, atEnd: boolean): boolean => {
    const deciding = rules.find((rule) => acceptsAll(rule) || !/\baccept$/.test(rule));
    if (deciding === undefined) return atEnd;
    const target = /^(?:counter )?jump (\S+)$/.exec(deciding)?.[1];
    const next = chains.find((chain) => chain.table === table && chain.name === target);
    return next ? accepts(next, false) : acceptsAll(deciding);
  };
  return chains.find((chain) => {
    const isOnTheWay = HOOKS[chain.table.split(' ')[0] ?? '']?.includes(chain.hook ?? '');
    return isOnTheWay && !isOurs(chain) && !accepts(chain, !chain.isDropping);
  });
}
