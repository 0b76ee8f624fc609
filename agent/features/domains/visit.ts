/**
 * Tries sign-in services and domains as a visitor would (rule E24). A fault is null if all is well, and
 * undefined if this host cannot tell.
 */

import { isIP } from 'node:net';
import { isPublicIpv4 } from '../../../protocol/base/formats/public-address.ts';
import { sampleDomainName } from '../../../protocol/base/formats/route.ts';
import { shortList } from '../../../protocol/base/text/few-of.ts';
import type { TestVisitAction, TestVisitResult } from '../../../protocol/control/duties/types/visit.ts';
import { staleRecordsFault } from '../../../protocol/network/domains/retired.ts';
import { CLOUDFLARE_RANGES } from '../../../protocol/network/domains/trusted.ts';
import { authHostHeader, authServiceText } from '../../../protocol/network/domains/visits.ts';
import {
  describePageError,
  type ServedFrontPage,
  visitorRejectionText,
} from '../../../protocol/views/queries/front-pages.ts';
import type {
  AuthServiceTest,
  DomainToVisit,
  TestVisitTimeout,
  TestVisitVantage,
} from '../../../protocol/views/queries/visits.ts';
import { judgeFrontPage, PORT_FRONT_PAGE_TIMEOUT_MS } from './front-page.ts';
import { httpsFault, type MeshIdAnswers, NO_ROUTE_CODES, reachesMesh } from './in-front.ts';
import { FAKE_DOMAIN, FAKE_VISITOR_IP, probeHttp } from './probe.ts';
import { askForMeshId, resolveAddresses } from './public-dns.ts';
import { isInCidrRanges } from './ranges.ts';
import { askHttp } from './request.ts';

type Finding = Omit<TestVisitResult[number], 'name'>;
type Fault = Finding['fault'];

const SIGN_IN_MS = 1_500;
const VISIT_MS = 4_000;
const MAX_ADDRESSES = 16;
const NAMES_AT_ONCE = 10;

const admits = (status = 0): boolean => status >= 200 && status < 300;

/**
 * Asks the sign-in service as the proxy does, for a visitor without a session and a path that no policy opens
 * on purpose.
 */
export async function probeSignInService({ ask, endpoints, names, paths }: AuthServiceTest): Promise<Fault> {
  async function statusAt(endpoint: string, name: string, uri: string): Promise<number | undefined> {
    const [host, port] = endpoint.split(':');
    const headers = {
      host: authHostHeader(ask),
      'x-forwarded-for': FAKE_VISITOR_IP,
      'x-forwarded-host': sampleDomainName(name),
      'x-forwarded-method': 'GET',
      'x-forwarded-proto': 'https',
      'x-forwarded-uri': uri,
    };
    const answer = await askHttp({ host, port, path: ask.path || '/', headers }, SIGN_IN_MS).catch(
      () => null,
    );
    return answer?.status;
  }
  // The service's own policy may name a private path itself, or only what lies below it.
  async function statusOfName(endpoint: string, name: string): Promise<number | undefined> {
    const path = paths?.find((one) => one.name === name)?.path ?? '';
    const status = await statusAt(endpoint, name, `${path}/shoal-access-check`);
    return path !== '' && admits(status) ? statusAt(endpoint, name, path) : status;
  }
  const visited = names.length > 0 ? names : [FAKE_DOMAIN];
  const statuses = await Promise.all(
    endpoints.flatMap((endpoint) => visited.map((name) => statusOfName(endpoint, name))),
  );
  const admitting = statuses.find(admits);
  if (admitting === undefined) return statuses.some(Boolean) ? null : undefined;
  return `${authServiceText(ask)} answers a request without a session with status ${admitting}, which admits everybody: give --ask the path that checks sessions, such as /api/authz/forward-auth for Authelia or /outpost.goauthentik.io/auth/caddy for Authentik`;
}

export async function diagnoseSignInService(target: AuthServiceTest): Promise<TestVisitResult[number]> {
  const name = authServiceText(target.ask);
  const fault = await probeSignInService(target);
  if (!fault || target.names.length === 0) return { name, fault };
  const tries = [...target.names, FAKE_DOMAIN].map((one) => probeSignInService({ ...target, names: [one] }));
  const faults = await Promise.all(tries);
  return { name, fault, isForAnyName: faults.every(Boolean) };
}

type Tried = MeshIdAnswers & { address: string };

const isSilent = ({ http, https }: MeshIdAnswers): boolean =>
  typeof http === 'string' && typeof https === 'string';

/** Any other address may be of a VPN or a network that only the visitors are in. */
const isOnInternet = (address: string): boolean =>
  isIP(address) === 6 ? isInCidrRanges(['2000::/3'], address) : isPublicIpv4(address);

/** `reached` has the addresses that have ever led this host to its mesh. */
export function judgeDomainVisit(
  target: DomainToVisit,
  all: Tried[],
  { own, others }: TestVisitVantage,
  reached: ReadonlySet<string>,
): Fault {
  // Silence proves nothing at some addresses: many routers lack hairpin NAT, and a host may not know its
  // router's address.
  const isTelling = ({ address }: Tried): boolean => {
    if (reached.has(address) || isInCidrRanges(CLOUDFLARE_RANGES, address)) return true;
    if (own.includes(address) || !isOnInternet(address)) return false;
    return others.includes(address) || own.some((one) => isOnInternet(one) && isIP(one) === isIP(address));
  };
  const tried = all.filter(({ http }) => !NO_ROUTE_CODES.some((code) => code === http));
  if (tried.every(isSilent)) {
    // A former fault must end here too, since this host may never reach the corrected address.
    if (tried.length === 0 || !tried.every(isTelling)) return null;
    const addresses = shortList(
      tried.map(({ address }) => address),
      3,
    );
    return `none of its addresses answers (${addresses}): correct its DNS records, or allow TCP 80 and 443 in the firewall`;
  }
  if (!target.hasCertificate) return null;
  const answering = tried.filter((one) => isTelling(one) && !isSilent(one));
  return answering.flatMap((one) => httpsFault(one.address, one) ?? [])[0] ?? null;
}

const TIMED_OUT = ['ABORT_ERR', 'ETIMEDOUT'];

/**
 * Returns the addresses that failed, if all of them timed out. A refusal is no sign of an overloaded host.
 */
export function timedOutAddresses(
  { hasCertificate }: DomainToVisit,
  tried: Tried[],
  reached: ReadonlySet<string>,
): TestVisitTimeout[] | undefined {
  const failed = tried.flatMap(({ address, http, https }) => {
    const code = hasCertificate ? https : http;
    return typeof code === 'string' && !NO_ROUTE_CODES.includes(code) ? { address, code } : [];
  });
  if (failed.length === 0 || !failed.every(({ code }) => TIMED_OUT.includes(code))) return undefined;
  return failed.map(({ address }) => ({ address, wasReached: reached.has(address) }));
}

const everReached = new Set<string>();

async function tryName(target: DomainToVisit, vantage: TestVisitVantage): Promise<Finding> {
  const name = sampleDomainName(target.name);
  const addresses = await resolveAddresses(name, VISIT_MS);
  if (addresses === null) return { fault: undefined };
  // Only the visitors' own DNS may know the name.
  if (addresses.length === 0) return { fault: null };
  const tried = await Promise.all(
    addresses
      .slice(0, MAX_ADDRESSES)
      .map(async (address) => ({ address, ...(await askForMeshId(address, name, VISIT_MS)) })),
  );
  const reaching = tried.filter((one) => reachesMesh(one, vantage.mesh));
  for (const { address } of reaching) everReached.add(address);
  const ofFormer = reaching.length === 0 && staleRecordsFault(addresses, vantage.former);
  if (ofFormer) return { fault: ofFormer, isLasting: true };
  const fault = judgeDomainVisit(target, tried, vantage, everReached);
  return { fault, timeouts: timedOutAddresses(target, tried, everReached) };
}

async function tryEach<T extends { name: string }>(
  targets: readonly T[],
  tryOne: (target: T) => Promise<Finding>,
): Promise<TestVisitResult> {
  const result: TestVisitResult = [];
  for (let at = 0; at < targets.length; at += NAMES_AT_ONCE) {
    const tries = targets
      .slice(at, at + NAMES_AT_ONCE)
      .map(async (one) => ({ name: one.name, ...(await tryOne(one)) }));
    result.push(...(await Promise.all(tries)));
  }
  return result;
}

export const probeServedFrontPages = (pages: readonly ServedFrontPage[]): Promise<TestVisitResult> =>
  tryEach(pages, async (page) => {
    const answer = await judgeFrontPage(page.serving[0] ?? '', page, false);
    return { fault: visitorRejectionText(page.service, page, answer) };
  });

/**
 * Only status 500 counts in single answers, since 502 and 503 are usual while a backend starts, or during
 * maintenance.
 */
export async function probeForServerErrors(pages: readonly ServedFrontPage[]): Promise<string[]> {
  const answers = await Promise.all(
    pages.map((page) => probeHttp(page.serving[0] ?? '', page, PORT_FRONT_PAGE_TIMEOUT_MS)),
  );
  const failing = pages.filter((_, at) => answers[at]?.status === 500);
  return [...new Set(failing.map((page) => describePageError(page.service, page, 500)))];
}

export function actOnDomainVisit(action: TestVisitAction): Promise<TestVisitResult> {
  if ('signIns' in action) return Promise.all(action.signIns.map(diagnoseSignInService));
  return tryEach(action.names, (one) => tryName(one, action.vantage));
}
