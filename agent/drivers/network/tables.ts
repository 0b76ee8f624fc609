/** Keeps the tables of the firewall, the fast path and the addresses of services. They change in one transaction, so all know the same containers. */
import type { Block } from '../../../protocol/base/addresses/range.ts';
import { sameValue } from '../../../protocol/base/wire/same.ts';
import type { NetworkPlan } from '../../../protocol/network/overlay/plan.ts';
import type { Translation } from '../../../protocol/network/overlay/translations.ts';
import { textOf } from '../../base/system/error-text.ts';
import { hasLegacyTables } from '../../base/system/firewall-openings.ts';
import { ADDRESSES_TABLE, TABLE } from '../../base/system/link-names.ts';
import { run } from '../../base/system/tools.ts';
import { NO_RULES, rulesOf } from './firewall.ts';
import { watchLinks } from './link-watch.ts';
import { readChains } from './ruleset.ts';
import { NO_SHORTCUT, shortcutOf } from './shortcut.ts';
import { skippedChain } from './skipped.ts';
import { NO_TRANSLATIONS, onlyAddsTasks, translationRulesOf } from './translations.ts';
import { containerLinks, readWiring, type Wiring } from './wiring.ts';

export interface Tables {
  /** brings the tables to the plan; starts no process if it would write the same rules again */
  program(plan: NetworkPlan): Promise<void>;
  /** reads the devices again, for the next `program` */
  rewire(block: Block): Promise<void>;
  /**
   * reads all rules of the kernel, for the next `program`; true if our tables are there, since other programs delete whole tables
   * and never single rules of ours
   */
  survey(range: string): Promise<boolean>;
  /** makes the next `program` write the rules in any case */
  distrust(): void;
  /** true if `program` has put a change off, or may have new links to add */
  isBehind(): boolean;
  /** why this host does not use the fast path; null if nothing prevents it */
  hindrance(): string | null;
}

const load = (rules: string): Promise<string> => run('nft', ['-f', '-'], rules);
/** A kernel without such tables refuses this, and does not need it. */
const removeShortcut = (): Promise<unknown> => load(NO_SHORTCUT).catch(() => undefined);

export async function removeTables(): Promise<void> {
  await removeShortcut();
  await load(NO_TRANSLATIONS + NO_RULES);
}

/** Longest delay before a new task is added to an address that other tasks already serve. Otherwise a deploy would replace the rules for each task. */
const GROW_MS = 1_000;

function withoutGone(wiring: Wiring): Wiring {
  const present = new Set(containerLinks());
  return { ...wiring, links: wiring.links.filter((link) => present.has(link)) };
}

/** `again`: asks for another call of `program`, after one that has put a change off. */
export function openTables(again: () => void): Tables {
  const links = watchLinks(again);
  let mac = '';
  /** null: no fast path is possible */
  let wiring: Wiring | null = null;
  /** true if the kernel has the fast path's table, which an earlier agent may have left */
  let hasShortcut = false;
  /** why rules of other programs forbid a fast path; null: they do not */
  let veto: string | null = null;
  /** why the kernel has refused the fast path's rules; null once it accepts them */
  let refusal: string | null = null;
  let loaded = '';
  /** the loaded translations; null if unknown, since the previous agent may have left its own */
  let translated: { translations: readonly Translation[]; at: number } | null = null;
  let putOff: NodeJS.Timeout | undefined;

  const giveUpShortcut = (error: unknown): void => {
    wiring = null;
    refusal = textOf(error);
  };
  /** Returns the translations to load. Undefined: the kernel keeps those that it has. */
  const dueTranslations = ({ translations }: NetworkPlan): readonly Translation[] | undefined => {
    clearTimeout(putOff);
    putOff = undefined;
    if (!translations || !translated) return translations;
    if (sameValue(translated.translations, translations)) return undefined;
    const wait = translated.at + GROW_MS - performance.now();
    if (wait <= 0 || !onlyAddsTasks(translated.translations, translations)) return translations;
    putOff = setTimeout(again, wait).unref();
    return undefined;
  };
  const program = async (plan: NetworkPlan): Promise<void> => {
    const used = wiring && veto === null ? withoutGone(wiring) : null;
    const rules =
      rulesOf(plan, undefined, mac, links.follow(plan.residents)) + (used ? shortcutOf(plan, used) : '');
    const wanted = `${used?.indexes}${rules}`;
    const translations = dueTranslations(plan);
    if (wanted === loaded && !translations) return;
    const changed = wanted === loaded ? '' : !used && hasShortcut ? NO_SHORTCUT + rules : rules;
    loaded = '';
    try {
      await load(changed + (translations ? translationRulesOf(translations) : ''));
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
        wiring = await readWiring(block);
        mac = wiring?.mac ?? mac;
      } catch (error) {
        giveUpShortcut(error);
      }
    },
    survey: async (range) => {
      // An older `nft` may fail at the rules of another program. Then nothing is known of them, nor of our own.
      const chains = await readChains().catch(textOf);
      if (typeof chains === 'string') {
        veto = chains;
        await removeShortcut();
        return false;
      }
      const skipped = skippedChain(chains, range);
      veto = skipped
        ? `this host has its own firewall rules, which the fast path would skip (see \`nft list chain ${skipped.table} ${skipped.name}\`)`
        : null;
      if (hasLegacyTables())
        veto = 'this host uses iptables-legacy, whose firewall rules the fast path would skip';
      const has = (family: string): boolean => chains.some(({ table }) => table === `${family} ${TABLE}`);
      const hadShortcut = hasShortcut;
      hasShortcut = has('netdev');
      const hasTranslations = !translated || chains.some(({ table }) => table === `ip ${ADDRESSES_TABLE}`);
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
