/**
 * Keeps the tables of the firewall, the fast path and the addresses of services. They change in one
 * transaction, so all know the same containers.
 */

import type { IpBlock } from '../../../protocol/base/addresses/range.ts';
import { shellQuote } from '../../../protocol/base/text/shell-word.ts';
import { sameValue } from '../../../protocol/base/wire/same.ts';
import type { OverlayPlan } from '../../../protocol/network/overlay/plan.ts';
import type { VipTranslation } from '../../../protocol/network/overlay/translations.ts';
import { hasLegacyIptables } from '../../base/system/accept-rules.ts';
import { errorText } from '../../base/system/error-text.ts';
import { NFT_SERVICE_IP_TABLE, NFT_TABLE } from '../../base/system/link-names.ts';
import { execTool } from '../../base/system/tools.ts';
import { fastPathRules, NFT_DELETE_FAST_PATH } from './fast-path.ts';
import { firewallRules, NFT_DELETE_FIREWALL } from './firewall.ts';
import { watchVeths } from './link-watch.ts';
import { readNftChains } from './ruleset.ts';
import { chainSkippedByFastPath } from './skipped.ts';
import { NFT_DELETE_TRANSLATIONS, onlyAddsServiceIpTasks, translationRules } from './translations.ts';
import { type FastPathDevices, listContainerVeths, readFastPathDevices } from './wiring.ts';

export interface NftTables {
  /** brings the tables to the plan; starts no process if it would write the same rules again */
  program(plan: OverlayPlan): Promise<void>;
  /** reads the devices again, for the next `program` */
  rewire(block: IpBlock): Promise<void>;
  /**
   * reads all rules of the kernel, for the next `program`; true if our tables are there, since other programs
   * delete whole tables and never single rules of ours
   */
  survey(range: string): Promise<boolean>;
  /** makes the next `program` write the rules in any case */
  distrust(): void;
  /** true if `program` has put a change off, or may have new links to add */
  isBehind(): boolean;
  /** why this host does not use the fast path; null if nothing prevents it */
  hindrance(): string | null;
}

const load = (rules: string): Promise<string> => execTool('nft', ['-f', '-'], rules);
/** A kernel without such tables refuses this, and does not need it. */
const removeShortcut = (): Promise<unknown> => load(NFT_DELETE_FAST_PATH).catch(() => undefined);

export async function removeNftTables(): Promise<void> {
  await removeShortcut();
  await load(NFT_DELETE_TRANSLATIONS + NFT_DELETE_FIREWALL);
}

/**
 * Longest delay before a new task is added to an address that other tasks already serve. Otherwise a deploy
 * would replace the rules for each task.
 */
const GROW_MS = 1_000;

function withoutGone(wiring: FastPathDevices): FastPathDevices {
  const present = new Set(listContainerVeths());
  return { ...wiring, links: wiring.links.filter((link) => present.has(link)) };
}

/** `again`: asks for another call of `program`, after one that has put a change off. */
export function openNftTables(again: () => void): NftTables {
  const links = watchVeths(again);
  let mac = '';
  /** null: no fast path is possible */
  let wiring: FastPathDevices | null = null;
  /** true if the kernel has the fast path's table, which an earlier agent may have left */
  let hasShortcut = false;
  /** why rules of other programs forbid a fast path; null: they do not */
  let veto: string | null = null;
  /** why the kernel has refused the fast path's rules; null once it accepts them */
  let refusal: string | null = null;
  let loaded = '';
  /** the loaded translations; null if unknown, since the previous agent may have left its own */
  let translated: { translations: readonly VipTranslation[]; at: number } | null = null;
  let putOff: NodeJS.Timeout | undefined;

  const giveUpShortcut = (error: unknown): void => {
    wiring = null;
    refusal = errorText(error);
  };
  /** Returns the translations to load. Undefined: the kernel keeps those that it has. */
  const dueTranslations = ({ translations }: OverlayPlan): readonly VipTranslation[] | undefined => {
    clearTimeout(putOff);
    putOff = undefined;
    if (!translations || !translated) return translations;
    if (sameValue(translated.translations, translations)) return undefined;
    const wait = translated.at + GROW_MS - performance.now();
    if (wait <= 0 || !onlyAddsServiceIpTasks(translated.translations, translations)) return translations;
    putOff = setTimeout(again, wait).unref();
    return undefined;
  };
  const program = async (plan: OverlayPlan): Promise<void> => {
    const hasTunnels = !plan.isEncrypted || plan.peers.some(({ isRouted }) => !isRouted);
    const used = wiring && veto === null && hasTunnels ? withoutGone(wiring) : null;
    const rules =
      firewallRules(plan, undefined, mac, links.follow(plan.residents)) +
      (used ? fastPathRules(plan, used) : '');
    const wanted = `${used?.indexes}${rules}`;
    const translations = dueTranslations(plan);
    if (wanted === loaded && !translations) return;
    const changed = wanted === loaded ? '' : !used && hasShortcut ? NFT_DELETE_FAST_PATH + rules : rules;
    loaded = '';
    try {
      await load(changed + (translations ? translationRules(translations) : ''));
    } catch (error) {
      if (!used) throw error;
      // Older kernels refuse all rules if a container has just taken its link away.
      if (used.links.length > 0) wiring = { ...used, links: [] };
      else giveUpShortcut(error);
      return program(plan);
    }
    hasShortcut = used !== null;
    if (used) refusal = null;
    loaded = wanted;
    if (translations) translated = { translations, at: performance.now() };
  };
  return {
    program,
    rewire: async (block) => {
      await links.read();
      try {
        wiring = await readFastPathDevices(block);
        mac = wiring?.mac ?? mac;
      } catch (error) {
        giveUpShortcut(error);
      }
    },
    survey: async (range) => {
      // An older `nft` may fail at the rules of another program. Then nothing is known of them, nor of our
      // own.
      const chains = await readNftChains().catch(errorText);
      if (typeof chains === 'string') {
        veto = chains;
        await removeShortcut();
        return false;
      }
      const skipped = chainSkippedByFastPath(chains, range);
      const whose = skipped?.table.endsWith(' docker-bridges')
        ? "Docker's nftables backend has"
        : 'this host has its own';
      veto = skipped
        ? `${whose} firewall rules, which the fast path would skip (see \`nft list chain ${[...skipped.table.split(' '), skipped.name].map(shellQuote).join(' ')}\`)`
        : null;
      if (hasLegacyIptables())
        veto = 'this host uses iptables-legacy, whose firewall rules the fast path would skip';
      const has = (family: string): boolean => chains.some(({ table }) => table === `${family} ${NFT_TABLE}`);
      const hadShortcut = hasShortcut;
      hasShortcut = has('netdev');
      const hasTranslations =
        !translated || chains.some(({ table }) => table === `ip ${NFT_SERVICE_IP_TABLE}`);
      return has('ip') && has('bridge') && hasTranslations && hasShortcut === hadShortcut;
    },
    isBehind: () => putOff !== undefined || links.hasLooked(),
    hindrance: () => veto ?? refusal,
    distrust: () => {
      loaded = '';
      translated = null;
    },
  };
}
