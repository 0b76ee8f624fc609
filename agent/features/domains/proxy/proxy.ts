/**
 * Keeps the proxy of this host at the core's plan. The proxy runs while the mesh has domains, also when the
 * agent is away.
 */

import { hash } from 'node:crypto';
import { existsSync } from 'node:fs';
import type { State } from '../../../../protocol/base/state.ts';
import { sameValue } from '../../../../protocol/base/wire/same.ts';
import { overloadStrains } from '../../../../protocol/membership/verdict/condition.ts';
import { isEngineGone } from '../../../../protocol/membership/verdict/endpoints.ts';
import type { ProxyReport } from '../../../../protocol/network/domains/challenges.ts';
import {
  type ProxyAccessRule,
  type ProxyPlan,
  proxyPlan,
} from '../../../../protocol/network/domains/proxy.ts';
import { oneLineOf } from '../../../base/system/error-text.ts';
import type { Log } from '../../../base/system/log.ts';
import { everySeconds } from '../../../base/system/periodic.ts';
import type { Loop } from '../../../loop/loop.ts';
import { hasMatchingKey } from '../certificate.ts';
import { askHttp } from '../request.ts';
import { caddyConfigId, hasCaddyAdminSocket, loadCaddyConfig } from './admin.ts';
import { createChallengeServer } from './challenge.ts';
import { caddyApps } from './config.ts';
import { createConsoleServer } from './console.ts';
import { type CaddyContainer, removeCaddy, runningCaddyImage, startCaddy } from './container.ts';
import { type CaddyDialect, NEWEST_CADDY_DIALECT, negotiateDialect } from './dialect.ts';
import { caddyImageFetcher, lastCaddyImage } from './image.ts';

/**
 * A change of the rows arrives at the proxy within this time. The first domain of a mesh may take a second.
 */
const LOOK_MS = 250;
/** Caddy is asked this often whether it still runs. */
const CHECK_MS = 2_000;
/** An access rule may be missing for this time while its change arrives (rule O2). */
const RULE_MS = 5_000;

export interface ProxyStatus extends ProxyReport {
  /** image that the proxy runs or is about to run */
  image: string | undefined;
  /**
   * domains that Caddy has; `isServed`: false while a domain lacks its certificate; `serial`: of that
   * certificate
   */
  sites: { name: string; isServed: boolean; serial: string | undefined }[];
}

const NO_PROXY: ProxyPlan = {
  image: '',
  isImageSet: true,
  patienceMs: 0,
  trusted: [],
  keptHeaders: [],
  thumbprint: null,
  sites: [],
  rules: new Map(),
  locks: [],
};

export interface HostProxy {
  status(): ProxyStatus;
  /** ends the container, as the host leaves its mesh */
  remove(): Promise<void>;
  /** lets the container run on */
  close(): void;
}

interface Caddy {
  place: CaddyContainer;
  mesh: string;
  /** the newest dialect that the running Caddy has not refused */
  dialect: CaddyDialect;
  /** the plan that Caddy has; null: it does not run */
  loaded: ProxyPlan | null;
  /**
   * the marks of the access rules in force: those of the last plan that no running Caddy contradicts;
   * undefined: not known yet
   */
  locks?: number[];
  /** image of the container that runs; undefined: not asked yet */
  image: string | null | undefined;
  /** image that the container is to have; undefined: this host has no domains */
  wanted: string | undefined;
  /** image of the last container that has served; null: this host needs none; undefined: not known yet */
  served?: string | null;
  /** the default image, once it is here while the container still has another */
  ready?: string | undefined;
  /** when this host's turn to replace its proxy began */
  turnAt?: number | undefined;
  /** requests in a row that the admin API of the running container has not answered */
  silences: number;
  isOverloaded(): boolean;
  /** true once an image is on this host; throws if the pull has failed */
  isReady(image: string): Promise<boolean>;
}

const newCaddy = (place: CaddyContainer, mesh: string, read: Loop['read']): Caddy => ({
  place,
  mesh,
  dialect: NEWEST_CADDY_DIALECT,
  loaded: null,
  image: undefined,
  wanted: undefined,
  silences: 0,
  isOverloaded: () => read((state) => overloadStrains(state, state.self).length > 0),
  isReady: caddyImageFetcher(place),
});

/** `place`: null if this host has no Docker engine of its own. */
export function openHostProxy(
  { read, post }: Loop,
  place: CaddyContainer | null,
  mesh: string,
  log: Log,
): HostProxy {
  const caddy = place && newCaddy(place, mesh, read);
  let fault: string | null = null;
  let cannotStart = false;
  let work: Promise<void> | null = null;
  let seen = '';
  const serveConsole = place && createConsoleServer(place.folder, place.api, mesh);
  const serveTokens = place && createChallengeServer(place.folder);
  const withRules = ruleKeeper();

  const bringNow = async (plan: ProxyPlan): Promise<void> => {
    try {
      serveTokens?.(plan);
      if (caddy) await bring(caddy, plan);
      else if (plan.sites.length > 0)
        throw new Error('a proxy needs a Docker engine on the same machine as its agent');
      serveConsole?.(consoleRuleOf(plan));
      fault = null;
    } catch (error) {
      if (oneLineOf(error) !== fault) log('warn', `proxy for domains: ${oneLineOf(error)}`);
      fault = oneLineOf(error);
    }
    cannotStart = fault !== null && (await isAbsent(place, read));
    const [image, accessRules] = [caddy?.served, caddy ? caddy.locks : plan.locks];
    const isTold = ({ local }: State): boolean =>
      (local.proxyFault === null) === (fault === null) &&
      local.proxyImage === image &&
      local.readyProxyImage === caddy?.ready &&
      sameValue(local.locks, accessRules);
    if (!read(isTold)) post({ kind: 'proxy', fault, image, ready: caddy?.ready, locks: accessRules });
  };
  let often: NodeJS.Timeout | undefined;
  const look = (): void => {
    const changes = read(({ table, zone }) => [table.servicesChangedAt, zone.serial]);
    const news = [...changes, Math.floor(performance.now() / CHECK_MS)].join();
    const plan = work || news === seen ? null : read(proxyPlan);
    if (!plan) return;
    seen = news;
    clearInterval(often);
    if (plan.sites.length > 0) often = setInterval(look, LOOK_MS);
    work = bringNow(withUsableCertificates(withRules(plan))).finally(() => {
      work = null;
    });
  };
  const stopSeconds = everySeconds(1, look);
  const stopLooking = (): void => {
    stopSeconds();
    serveConsole?.(null);
    serveTokens?.(NO_PROXY);
    clearInterval(often);
  };
  return {
    status: () => ({ fault, cannotStart, image: caddy?.wanted, ...loadedOf(caddy?.loaded ?? NO_PROXY) }),
    remove: async () => {
      stopLooking();
      await work;
      await bringNow(NO_PROXY);
    },
    close: stopLooking,
  };
}

const loadedOf = ({ thumbprint, tokens = [], sites }: ProxyPlan) => ({
  thumbprint,
  tokens,
  sites: sites.map(({ name, isPlain, certificate }) => ({
    name,
    isServed: isPlain || certificate !== null,
    serial: certificate?.serial,
  })),
});

/** True if no Caddy runs. An engine that is only slow to answer may still have one. */
async function isAbsent(place: CaddyContainer | null, read: Loop['read']): Promise<boolean> {
  try {
    return place === null || (await runningCaddyImage(place)) === null;
  } catch {
    return read((state) => isEngineGone(state, state.self));
  }
}

function consoleRuleOf({ sites, rules }: ProxyPlan): string | null {
  const accessRule = sites.flatMap(({ routes }) => routes).find(({ to }) => 'isConsole' in to)?.lock;
  return accessRule ? JSON.stringify({ ...rules.get(accessRule.rule), asked: null }) : null;
}

function ruleKeeper(): (plan: ProxyPlan) => ProxyPlan {
  const known = new Map<string, { rule: ProxyAccessRule; at: number }>();
  return (plan) => {
    for (const [name, rule] of plan.rules) known.set(name, { rule, at: performance.now() });
    for (const [name, { at }] of known) if (performance.now() - at > RULE_MS) known.delete(name);
    return { ...plan, rules: new Map([...known].map(([name, { rule }]) => [name, rule])) };
  };
}

/** Caddy would refuse the configuration of all domains for one damaged certificate. */
const withUsableCertificates = (plan: ProxyPlan): ProxyPlan => ({
  ...plan,
  sites: plan.sites.map((site) =>
    site.certificate && !hasMatchingKey(site.certificate) ? { ...site, certificate: null } : site,
  ),
});

/** If neither Caddy nor the engine answers, nothing shows that the domains are still served. */
async function isRunning(caddy: Caddy): Promise<boolean> {
  try {
    return (await runningCaddyImage(caddy.place)) !== null;
  } catch (error) {
    if (caddy.silences >= MAX_CADDY_ADMIN_TIMEOUTS) caddy.loaded = null;
    throw error;
  }
}

/**
 * Returns the image that the proxy keeps, also through a restart, until a new default has been pulled. A host
 * that cannot pull must go on serving (rule E9).
 */
async function formerImage(caddy: Caddy, { image, isImageSet }: ProxyPlan): Promise<string | null> {
  const last = isImageSet ? null : (caddy.served ?? (await lastCaddyImage(caddy.place)));
  const isOther = last !== null && last !== image;
  caddy.ready = isOther && (await caddy.isReady(image).catch(() => false)) ? image : undefined;
  return isOther && caddy.ready === undefined ? last : null;
}

async function bring(caddy: Caddy, plan: ProxyPlan): Promise<void> {
  const { place } = caddy;
  if (plan.sites.length === 0) {
    caddy.loaded = null;
    caddy.wanted = undefined;
    caddy.served = null;
    if (existsSync(place.folder)) await removeCaddy(place);
    caddy.locks = plan.locks;
    return;
  }
  const former = await formerImage(caddy, plan);
  const image = former ?? plan.image;
  caddy.wanted = image;
  const id = await caddyConfigId(place.folder);
  caddy.silences += 1;
  const isSilent = id === null && (await isRunning(caddy));
  if (!isSilent) caddy.silences = 0;
  if (isSilent && caddy.silences < MAX_CADDY_ADMIN_TIMEOUTS) return;
  if (isSilent && (await isCaddyOnlySlow(place.folder, caddy.silences, caddy.isOverloaded())))
    throw new Error('Caddy is too slow to take a new configuration: `shoal top` shows the load of its host');
  if (id === null) caddy.loaded = null;
  if (id === null && !isSilent) caddy.locks = plan.locks;
  caddy.image = id === null ? null : (caddy.image ?? (await runningCaddyImage(place)));
  // Configure the running Caddy first: the pull of a new image may take long, or fail. A Caddy that has never
  // served is replaced without waiting for this host's turn.
  const serves =
    id !== null &&
    (await configure(caddy, plan, id).then(
      () => true,
      (error) =>
        caddy.image === image || (caddy.loaded && plan.patienceMs === null)
          ? Promise.reject(error)
          : caddy.loaded !== null,
    ));
  if (serves) caddy.served = caddy.image;
  caddy.turnAt = plan.patienceMs === null ? undefined : (caddy.turnAt ?? performance.now());
  if (caddy.image === image || (former === null && !(await caddy.isReady(image)))) return;
  if (serves && performance.now() < (caddy.turnAt ?? Number.POSITIVE_INFINITY) + (plan.patienceMs ?? 0))
    return;
  caddy.dialect = NEWEST_CADDY_DIALECT;
  caddy.silences = 0;
  // The CA must not be asked while the ports are closed.
  caddy.loaded &&= { ...caddy.loaded, tokens: [] };
  await startCaddy(place, image);
  caddy.image = image;
  await configure(caddy, plan, null);
  caddy.served = image;
}

/** `present`: id of the configuration that Caddy has. */
async function configure(caddy: Caddy, plan: ProxyPlan, present: string | null): Promise<void> {
  const { place, mesh } = caddy;
  caddy.dialect = await negotiateDialect(caddy.dialect, async (dialect) => {
    const apps = caddyApps(plan, { mesh, dialect });
    const id = hash('sha256', JSON.stringify(apps));
    if (id === present) return;
    await loadCaddyConfig(place.folder, id, apps);
  });
  caddy.loaded = plan;
  caddy.locks = plan.locks;
}

/**
 * A Caddy whose admin API is silent may be replaced after this many requests. A few mean nothing, since they
 * may fail because of the agent.
 */
export const MAX_CADDY_ADMIN_TIMEOUTS = 5;
/**
 * A Caddy that is only slow gets about ten minutes. A new one would be just as slow, and the ports would be
 * closed meanwhile.
 */
const MAX_SLOW_SILENCES = 20;
const VISIT_MS = 10_000;

/** True if Caddy is likely to answer again: its host is overloaded, or it still answers visitors. */
export async function isCaddyOnlySlow(
  folder: string,
  silences: number,
  isOverloaded: boolean,
  port = 80,
): Promise<boolean> {
  if (silences >= MAX_SLOW_SILENCES || !hasCaddyAdminSocket(folder)) return false;
  return isOverloaded || askHttp({ host: '127.0.0.1', port }, VISIT_MS).then(Boolean, () => false);
}
