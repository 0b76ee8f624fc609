/** Describes the domains as far as the rows tell. The agent adds what proxies and DNS answer. */

import type { CertificateInfo } from '../../base/contract/domains.ts';
import type { KnownDomain } from '../../base/contract/state.ts';
import { accessRuleText, formatAccessRule } from '../../base/formats/access.ts';
import { isWildcardDomain, routeKey } from '../../base/formats/route.ts';
import type { State } from '../../base/state.ts';
import { shoalCommand } from '../../base/text/shell-word.ts';
import { isoText, MAX_DATE_MS, type Millis } from '../../base/time.ts';
import { stoppedMessage } from '../../base/words/stopped.ts';
import { hostName, liveHosts } from '../../membership/verdict/view.ts';
import { allFileVersions } from '../../model/objects/files/versions.ts';
import { isStopped } from '../../model/services/read.ts';
import { servesConsole } from '../../network/domains/access/guards.ts';
import { accessRulesCovering, domainAccessRules } from '../../network/domains/access/names.ts';
import { type AcmeOrder, certificateOf, type TlsCertificate } from '../../network/domains/documents.ts';
import { entrancesDownFault } from '../../network/domains/entrances.ts';
import {
  acmeHostFor,
  acmeOrderOf,
  certificateName,
  certificateOverdueSince,
  nextAcmeRequestAt,
  usesAcme,
} from '../../network/domains/orders.ts';
import { type Domain, domainsOf, type ServiceRoute } from '../../network/domains/routes.ts';
import { domainUnreachableFault } from '../../network/domains/visits.ts';
import { publicZoneOf } from '../../network/domains/zones/zone.ts';
import { backendOf } from '../../network/overlay/backends.ts';
import { unlistenedRoutePorts } from './closed-ports.ts';
import { domainRejectionMessage } from './probed.ts';
import { serviceInfo } from './services.ts';
import { domainRecordsInfo } from './zones.ts';

/** An operator's own certificate counts as a fault this long before it expires. */
const WARN_MS = 14 * 24 * 3_600_000;

/** Each answer carries the warnings, so further domains are only counted. */
const MAX_WARNINGS = 3;

const isoOf = (at: Millis): string => isoText(Math.min(at, MAX_DATE_MS));
export const utcMinuteText = (at: Millis): string => `${isoOf(at).slice(0, 16).replace('T', ' ')} UTC`;

export const certificateInfo = ({
  issuer,
  serial,
  notAfter,
  authority,
}: TlsCertificate): CertificateInfo => ({
  issuer,
  serial,
  until: isoOf(notAfter),
  isOwn: authority === null,
});

export const listDomains = (state: State): KnownDomain[] =>
  domainsOf(state).map((one) => describe(state, one));

function routeInfo(state: State, route: ServiceRoute): KnownDomain['routes'][number] {
  const { path, service, port, redirect, spec } = route;
  const rules = new Set([
    ...accessRulesCovering(domainAccessRules(state), route.name).map(formatAccessRule),
    accessRuleText(spec),
  ]);
  const access = redirect === null && [...rules].filter((text) => text !== undefined).join(' + ');
  return {
    path,
    service: service.name,
    port,
    redirect,
    tasks: tasksOf(state, route),
    ...(access && { access }),
    ...(route.isOld && { isKept: true }),
  };
}

function consoleRoute(state: State, access: string): KnownDomain['routes'][number] {
  const tasks = liveHosts(state).filter((host) => servesConsole(state, host)).length;
  return { path: '', service: '', port: 0, redirect: null, tasks, access };
}

function describe(state: State, domain: Domain): KnownDomain {
  const { name, isPlain, routes, consoleRule } = domain;
  const certificate = isPlain ? null : certificateOf(state, name);
  const orderer = usesAcme(state, domain) ? acmeHostFor(state, certificateName(state, name)) : undefined;
  const order = acmeOrderOf(state, certificateName(state, name));
  const { records, faults, notes } = domainRecordsInfo(state, name);
  const isRefused = order !== null && (order.fault?.isRefusal || order.limitedUntil > state.wall);
  const ofVisit =
    entrancesDownFault(state) ?? domainRejectionMessage(state, domain) ?? domainUnreachableFault(state, name);
  const isExpected = orderer !== undefined && !isRefused;
  return {
    name,
    isPlain,
    routes:
      consoleRule === undefined
        ? routes.map((route) => routeInfo(state, route))
        : [consoleRoute(state, consoleRule)],
    certificate: certificate && certificateInfo(certificate),
    orderedBy: orderer === undefined ? null : hostName(state, orderer),
    order: order && usesAcme(state, domain) ? (isRefused ? 'refused' : 'open') : null,
    isStuck: !isPlain && (certificate ? certificate.notAfter < state.wall : !isExpected),
    faults: [
      ...tlsFaults(state, domain),
      ...routes.flatMap((route) => routeFaults(state, route)),
      ...routes.flatMap((route) => closedPortFault(state, route) ?? []),
      ...duplicateRouteFaults(domain),
      ...faults,
      ...(ofVisit === null ? [] : [ofVisit]),
    ],
    ...(records && { records, notes }),
  };
}

export const tlsFaults = (state: State, domain: Domain): string[] => [
  ...(domain.isPlain ? [] : certificateFaults(state, domain.name, certificateOf(state, domain.name))),
  ...(usesAcme(state, domain) ? orderFaults(state, domain.name) : []),
];

export const duplicateRouteFaults = ({ name, lost }: Domain): string[] =>
  lost.map(
    ({ service, path }) =>
      `${service.name} gets no requests for ${name}${path}, since an older service has the same domain: remove the domain from one of them`,
  );

const closedPortFault = (state: State, route: ServiceRoute): string | undefined =>
  unlistenedRoutePorts(state, route.service).find((one) => routeKey(one.route) === routeKey(route))?.text;

const tasksOf = (state: State, { service, port, redirect }: ServiceRoute): number =>
  redirect === null ? (backendOf(state, service.id, port)?.to.length ?? 0) : 0;

export function routeFaults(state: State, route: ServiceRoute): string[] {
  const { service, port, redirect } = route;
  if (redirect !== null || tasksOf(state, route) > 0) return [];
  if (isStopped(service)) return [stoppedMessage(service.name)];
  return serviceInfo(state, service).running > 0 && !backendOf(state, service.id, port)?.isFlat
    ? [`the tasks of ${service.name} are not on the overlay network: publish their port ${port}`]
    : [`no task of ${service.name} is accepting requests: \`${shoalCommand('ps', service.name)}\` shows why`];
}

const endText = (wall: Millis, { notAfter }: TlsCertificate): string =>
  `the certificate ${notAfter < wall ? 'has expired' : 'expires'} on ${utcMinuteText(notAfter)}`;

function certificateFaults(state: State, name: string, certificate: TlsCertificate | null): string[] {
  const { wall } = state;
  const command = `\`${shoalCommand('domain', 'cert', name, 'CHAIN', 'KEY')}\``;
  if (!certificate)
    return isWildcardDomain(name) && !publicZoneOf(state, name)
      ? [
          `a wildcard needs a certificate of your own: run ${command}, or let shoal order one with \`shoal domain zone add\``,
        ]
      : [];
  const { notAfter, authority } = certificate;
  const end = endText(wall, certificate);
  if (authority === null) return notAfter < wall + WARN_MS ? [`${end}: store a new one with ${command}`] : [];
  return notAfter < wall ? [end] : [];
}

function orderFaults(state: State, name: string): string[] {
  if (acmeHostFor(state, name) === undefined)
    return ['only operator hosts can request certificates, and none is alive'];
  const ordered = certificateName(state, name);
  const order = acmeOrderOf(state, ordered);
  if (!order?.fault) return [];
  const sooner =
    order.limitedUntil > state.wall ? '' : `, or now with \`${shoalCommand('domain', 'retry', name)}\``;
  return [
    `${describeOrderFault(order)} (next try on ${utcMinuteText(nextAcmeRequestAt(state, ordered))}${sooner})`,
  ];
}

/** The text may end with a link, so whatever follows must begin with a space. */
export const describeOrderFault = ({ fault }: AcmeOrder): string => fault?.whole ?? fault?.text ?? '';

/** Returns null unless the domain's certificate has been overdue for a day. */
export function overdueRenewalMessage(state: State, domain: Domain): string | null {
  const { name } = domain;
  const since = usesAcme(state, domain) ? certificateOverdueSince(state, certificateName(state, name)) : null;
  if (since === null) return null;
  const certificate = certificateOf(state, name);
  return certificate
    ? `the renewal of ${name} is overdue since ${utcMinuteText(since)}, and ${endText(state.wall, certificate)}`
    : `${name} has no certificate, although one should have been ordered by ${utcMinuteText(since)}`;
}

/** Lists the domains whose certificate has been overdue for a day. */
export function certificateWarnings(state: State): string[] {
  if (!allFileVersions(state.table).some(({ kind }) => kind === 'certificate' || kind === 'order')) return [];
  const lines = domainsOf(state).flatMap((domain) => {
    const what = overdueRenewalMessage(state, domain);
    return what === null ? [] : `${what}: \`shoal domain ls\` shows why it fails`;
  });
  if (lines.length <= MAX_WARNINGS + 1) return lines;
  return [
    ...lines.slice(0, MAX_WARNINGS),
    `${lines.length - MAX_WARNINGS} more domains cannot get a new certificate`,
  ];
}
