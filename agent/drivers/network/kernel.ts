/** Programs the kernel's firewall, tunnel and routes, if the plan has changed or another program has touched them. */
import { readFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import type { NetworkPlan } from '../../../protocol/network/overlay/plan.ts';
import {
  bringLegacyOpenings,
  bringOpenings,
  MARK,
  openingForSites,
  openingsOf,
  WIREGUARD_OPENING,
} from '../../base/system/firewall-openings.ts';
import type { Log } from '../../base/system/log.ts';
import { openNames } from '../dns/link-local.ts';
import { usesWireGuard } from './encrypted-rules.ts';
import { directLinks, programLinks } from './links.ts';
import type { RuleChanges } from './rule-changes.ts';
import { openTables } from './tables.ts';
import { type Touched, watchTouches } from './touched.ts';
import type { Underlay } from './underlay.ts';
import { openReflector } from './ways-back.ts';
import type { WireGuard } from './wireguard.ts';

export interface Kernel {
  /** true if everything is programmed except the list of containers, which changes all the time */
  isProgrammed(plan: NetworkPlan): boolean;
  /** programs the rules only, when the rest is in place */
  programRules(plan: NetworkPlan): Promise<void>;
  /** why this host does not use the fast path; null if nothing prevents it */
  hindrance(): string | null;
  /** what may have changed since the last call */
  touched(): Touched;
  /** Brings the kernel in line with the plan. Docker's bridge must exist, since routes name its address as their source. Returns true if everything was programmed again, as after a failure. */
  lookOver(plan: NetworkPlan, touched: Touched): Promise<boolean>;
}

const FORWARDS = '/proc/sys/net/ipv4/ip_forward';

/** Switches packet forwarding on. Docker does so when it starts, but a reload of the kernel's settings may switch it off. */
async function forward(): Promise<void> {
  if (readFileSync(FORWARDS, 'utf8').trim() === '1') return;
  // This may be forbidden in a container. `shoal doctor --network` then says what to do.
  await writeFile(FORWARDS, '1').catch(() => undefined);
}

/** Returns everything but the lists of containers. */
function keyOf({ circles: _circles, residents: _residents, ...rest }: NetworkPlan): string {
  return JSON.stringify({
    ...rest,
    translations: undefined,
    leaving: undefined,
    patient: undefined,
    metricsReaders: rest.metricsReaders && [],
  });
}

/** `again`: asks for another call of `programRules`. */
export function openKernel(
  underlay: Underlay,
  changes: RuleChanges,
  wireGuard: WireGuard,
  log: Log,
  again: () => void,
): Kernel {
  const touches = watchTouches(changes, underlay);
  const tables = openTables(again);
  const reflect = openReflector();
  let programmed = '';
  /** the plan whose containers the tables know */
  let ruled: NetworkPlan | null = null;
  let hindrance: string | null = null;

  const explainSpeed = (): void => {
    if (hindrance === tables.hindrance()) return;
    hindrance = tables.hindrance();
    const news = hindrance === null ? 'the fast path again' : `the slow path: ${hindrance}`;
    log('info', `packets between containers take ${news}`);
  };
  const rule = async (plan: NetworkPlan): Promise<void> => {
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
      // Docker changes its own table with every container. Check the other tables only after somebody has deleted
      // rules.
      if (isCleared) await openNames();
      const servesMetrics = plan.metricsReaders !== undefined;
      const openings = openingsOf(plan.range, underlay.listen.port, servesMetrics, directLinks(plan));
      if (usesWireGuard(plan)) openings.push(WIREGUARD_OPENING);
      if (plan.peers.some(({ way }) => way)) openings.push(openingForSites(underlay.listen.port));
      if (isCleared || touched.rules) await bringOpenings(MARK, openings, isCleared);
      else await bringLegacyOpenings(MARK, openings);
      await forward();
      await wireGuard.program(plan, touched.links);
      const hasNewTunnel = (isNew || touched.links) && (await programLinks(plan, underlay, isNew));
      if (hasNewTunnel) {
        await tables.rewire(plan.block);
        await rule(plan);
      }
      programmed = key;
      // Wait until the rules have stopped changing: Docker's chains forbid the fast path until they contain our accept rules.
      if (!isNew && !touched.rules) explainSpeed();
      return isCleared;
    },
  };
}
