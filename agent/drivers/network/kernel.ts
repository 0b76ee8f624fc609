/**
 * Programs the kernel's firewall, tunnel and routes, if the plan has changed or another program has touched
 * them.
 */
import { readFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import type { OverlayPlan } from '../../../protocol/network/overlay/plan.ts';
import {
  ACCEPT_RULE_COMMENT,
  crossSiteAcceptRule,
  overlayAcceptRules,
  syncAcceptRules,
  syncLegacyAcceptRules,
  WIREGUARD_ACCEPT_RULE,
} from '../../base/system/accept-rules.ts';
import type { Log } from '../../base/system/log.ts';
import { allowDnsInFirewall } from '../dns/link-local.ts';
import { usesWireGuard } from './encrypted-rules.ts';
import { directRouteDevices, programTunnel } from './links.ts';
import { createHairpinEnabler } from './return-routes.ts';
import type { FirewallMonitor } from './rule-changes.ts';
import { openNftTables } from './tables.ts';
import { type KernelChanges, watchKernelChanges } from './touched.ts';
import type { Underlay } from './underlay.ts';
import type { WireGuard } from './wireguard.ts';

export interface KernelNetwork {
  /** true if everything is programmed except the list of containers, which changes all the time */
  isProgrammed(plan: OverlayPlan): boolean;
  /** programs the rules only, when the rest is in place */
  programRules(plan: OverlayPlan): Promise<void>;
  /** why this host does not use the fast path; null if nothing prevents it */
  hindrance(): string | null;
  /** what may have changed since the last call */
  touched(): KernelChanges;
  /**
   * Brings the kernel in line with the plan. Docker's bridge must exist, since routes name its address as
   * their source. Returns true if everything was programmed again, as after a failure.
   */
  lookOver(plan: OverlayPlan, touched: KernelChanges): Promise<boolean>;
}

const FORWARDS = '/proc/sys/net/ipv4/ip_forward';

/**
 * Switches packet forwarding on. Docker does so when it starts, but a reload of the kernel's settings may
 * switch it off.
 */
async function forward(): Promise<void> {
  if (readFileSync(FORWARDS, 'utf8').trim() === '1') return;
  // This may be forbidden in a container. `shoal doctor --network` then says what to do.
  await writeFile(FORWARDS, '1').catch(() => undefined);
}

/** Returns everything but the lists of containers. */
function keyOf({ circles: _circles, residents: _residents, ...rest }: OverlayPlan): string {
  return JSON.stringify({
    ...rest,
    translations: undefined,
    leaving: undefined,
    patient: undefined,
    metricsReaders: rest.metricsReaders && [],
  });
}

/** `again`: asks for another call of `programRules`. */
export function openKernelNetwork(
  underlay: Underlay,
  changes: FirewallMonitor,
  wireGuard: WireGuard,
  log: Log,
  again: () => void,
): KernelNetwork {
  const touches = watchKernelChanges(changes, underlay);
  const tables = openNftTables(again);
  const reflect = createHairpinEnabler();
  let programmed = '';
  /** the plan whose containers the tables know */
  let ruled: OverlayPlan | null = null;
  let hindrance: string | null = null;

  const explainSpeed = (): void => {
    if (hindrance === tables.hindrance()) return;
    hindrance = tables.hindrance();
    const news = hindrance === null ? 'the fast path again' : `the slow path: ${hindrance}`;
    log('info', `packets between containers take ${news}`);
  };
  const rule = async (plan: OverlayPlan): Promise<void> => {
    ruled = null;
    await tables.program(plan);
    ruled = plan;
    await reflect(plan.block, plan.translations ?? []);
  };
  return {
    isProgrammed: (plan) => programmed === keyOf(plan),
    programRules: rule,
    hindrance: tables.hindrance,
    touched: touches.since,
    lookOver: async (plan, touched) => {
      const key = keyOf(plan);
      const isNew = touched.all || programmed !== key;
      // Leave this empty until all of it has succeeded.
      programmed = '';
      const isLost = (isNew || touched.rules) && !(await tables.survey(plan.range));
      const isCleared = isNew || isLost;
      const isRewired = isNew || touched.links || touched.containers;
      if (isCleared) tables.distrust();
      if (isRewired) await tables.rewire(plan.block);
      if (isCleared || isRewired || touched.rules || plan !== ruled || tables.isBehind()) await rule(plan);
      // Docker changes its own table with every container. Check the other tables only after somebody has
      // deleted rules.
      if (isCleared) await allowDnsInFirewall();
      const servesMetrics = plan.metricsReaders !== undefined;
      const openings = overlayAcceptRules(
        plan.range,
        underlay.listen.port,
        servesMetrics,
        directRouteDevices(plan),
      );
      if (usesWireGuard(plan)) openings.push(WIREGUARD_ACCEPT_RULE);
      if (plan.peers.some(({ way }) => way)) openings.push(crossSiteAcceptRule(underlay.listen.port));
      if (isCleared || touched.rules) await syncAcceptRules(ACCEPT_RULE_COMMENT, openings, isCleared);
      else await syncLegacyAcceptRules(ACCEPT_RULE_COMMENT, openings);
      await forward();
      await wireGuard.program(plan, touched.links);
      const hasNewTunnel = (isNew || touched.links) && (await programTunnel(plan, underlay, isNew));
      if (hasNewTunnel) {
        await tables.rewire(plan.block);
        await rule(plan);
      }
      programmed = key;
      // Wait until the rules have stopped changing: Docker's chains forbid the fast path until they contain
      // our accept rules.
      if (!isNew && !touched.rules) explainSpeed();
      return isCleared;
    },
  };
}
