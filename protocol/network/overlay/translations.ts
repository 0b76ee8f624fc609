/**
 * Keeps where the addresses of services lead. `dns/` notes it for each service together with its names, so
 * that a task leaves both at the same time (rule L5).
 */
import { type IpBlock, ipBlockOf } from '../../base/addresses/range.ts';
import type { State } from '../../base/state.ts';
import { sameValue } from '../../base/wire/same.ts';
import { allNetworksOf, type OverlayEndpoints, withFormerNetworks } from './member-sets.ts';

/** The addresses of one service, with the containers that take their connections. */
export interface VipTranslation {
  block: IpBlock;
  /** the last byte of a replica's address, and its container */
  slots: [number: number, container: string][];
  /** containers behind the address of the whole service; none: connections are refused */
  to: string[];
  /**
   * the address of a replica without a container is refused; otherwise it leads where that of the whole
   * service does
   */
  isSharded: boolean;
}

/**
 * Lists the containers behind all addresses of a service. One at another site may be behind its replica's
 * address alone.
 */
export const containersBehindVips = ({ to, slots }: VipTranslation): string[] => [
  ...to,
  ...slots.map(([, container]) => container),
];

/** Null: the service is gone, or has no addresses. */
export function noteVipTranslation({ network }: State, id: string, translation: VipTranslation | null): void {
  if (sameValue(network.translations.get(id) ?? null, translation)) return;
  if (translation) network.translations.set(id, translation);
  else network.translations.delete(id);
  network.planned = null;
}

/**
 * Lists the translations that containers in this block can use. If two services have one block, the older one
 * keeps it.
 */
export function vipTranslationsFor({ network }: State, own: IpBlock): VipTranslation[] {
  const isHere = ({ addresses }: OverlayEndpoints): boolean =>
    addresses.some((address) => ipBlockOf(address) === own);
  const here = [...network.placed.values(), ...network.leaving.values()]
    .flatMap(withFormerNetworks)
    .filter(isHere);
  const networks = new Set(here.flatMap(allNetworksOf));
  const isReached = (one: OverlayEndpoints | undefined): boolean =>
    one !== undefined && allNetworksOf(one).some((name) => networks.has(name));
  const reached = [...network.translations]
    .filter(([id]) => isReached(network.placed.get(id)))
    .sort(([a], [b]) => (a < b ? 1 : -1));
  return [...new Map(reached.map(([, translation]) => [translation.block, translation])).values()];
}
