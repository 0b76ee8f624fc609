/** Describes the domains as far as the rows tell. The agent adds what proxies and DNS answer. */

import type { CertificateInfo } from '../../base/contract/domains.ts';
import type { KnownDomain } from '../../base/contract/state.ts';
import { accessRuleText, textOfAccessRule } from '../../base/formats/access.ts';
import { isWildcard, routeKey } from '../../base/formats/route.ts';
import type { State } from '../../base/state.ts';
import { shellWord } from '../../base/text/shell-word.ts';
import { isoText, LAST_DATE_MS, type Millis } from '../../base/time.ts';
import { stoppedText } from '../../base/words/stopped.ts';
import { hostName, liveHosts } from '../../membership/verdict/view.ts';
import { versions } from '../../model/objects/files/versions.ts';
import { isAtStop } from '../../model/services/read.ts';
import { servesConsole } from '../../network/domains/access/guards.ts';
import { accessRulesOver, domainAccessRules } from '../../network/domains/access/names.ts';
import { type Certificate, certificateOf, type Order } from '../../network/domains/documents.ts';
import { entranceFault } from '../../network/domains/entrances.ts';
import {
  dueAt,
  isOrdered,
  orderedName,
  ordererOf,
  orderOf,
  overdueSince,
} from '../../network/domains/orders.ts';
import { type Domain, domainsOf, type ServiceRoute } from '../../network/domains/routes.ts';
import { domainVisitFault } from '../../network/domains/visits.ts';
import { zoneOf } from '../../network/domains/zones/zone.ts';
import { backendOf } from '../../network/overlay/backends.ts';
import { closedPorts } from './closed-ports.ts';
import { rejectionOf } from './probed.ts';
import { serviceInfo } from './services.ts';
import { recordsOf } from './zones.ts';

/** An operator's own certificate counts as a fault this long before it expires. */
const WARN_MS = 14 * 24 * 3_600_000;

/** Each answer carries the warnings, so further domains are only counted. */
const MAX_WARNINGS = 3;

const isoOf = (at: Millis): string => isoText(Math.min(at, LAST_DATE_MS));
export const minuteText = (at: Millis): string => `${isoOf(at).slice(0, 16).replace('T', ' ')} UTC`;

export const certificateInfo = ({ issuer, serial, notAfter, authority }: Certificate): CertificateInfo => ({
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
    ...accessRulesOver(domainAccessRules(state), route.name).map(textOfAccessRule),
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
  const orderer = isOrdered(state, domain) ? ordererOf(state, orderedName(state, name)) : undefined;
  const order = orderOf(state, orderedName(state, name));
  const { records, faults, notes } = recordsOf(state, name);
  const isRefused = order !== null && (order.fault?.isRefusal || order.limitedUntil > state.wall);
  const ofVisit = entranceFault(state) ?? rejectionOf(state, domain) ?? domainVisitFault(state, name);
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
    order: order && isOrdered(state, domain) ? (isRefused ? 'refused' : 'open') : null,
    isStuck: !isPlain && (certificate ? certificate.notAfter < state.wall : !isExpected),
    faults: [
      ...tlsFaults(state, domain),
      ...routes.flatMap((route) => routeFaults(state, route)),
      ...routes.flatMap((route) => closedPortFault(state, route) ?? []),
      ...lostRouteFaults(domain),
      ...faults,
      ...(ofVisit === null ? [] : [ofVisit]),
    ],
    ...(records && { records, notes }),
  };
}

export const tlsFaults = (state: State, domain: Domain): string[] => [
  ...(domain.isPlain ? [] : certificateFaults(state, domain.name, certificateOf(state, domain.name))),
  ...(isOrdered(state, domain) ? orderFaults(state, domain.name) : []),
];

export const lostRouteFaults = ({ name, lost }: Domain): string[] =>
  lost.map(
    ({ service, path }) =>
      `${service.name} gets no requests for ${name}${path}, since an older service has the same domain: remove the domain from one of them`,
  );

const closedPortFault = (state: State, route: ServiceRoute): string | undefined =>
  closedPorts(state, route.service).find((one) => routeKey(one.route) === routeKey(route))?.text;

const tasksOf = (state: State, { service, port, redirect }: ServiceRoute): number =>
  redirect === null ? (backendOf(state, service.id, port)?.to.length ?? 0) : 0;

export function routeFaults(state: State, route: ServiceRoute): string[] {
  const { service, port, redirect } = route;
  if (redirect !== null || tasksOf(state, route) > 0) return [];
  if (isAtStop(service)) return [stoppedText(service.name)];
  return serviceInfo(state, service).running > 0 && !backendOf(state, service.id, port)?.isFlat
    ? [`the tasks of ${service.name} are not on the overlay network: publish their port ${port}`]
    : [`no task of ${service.name} is accepting requests: \`shoal ps ${service.name}\` shows why`];
}

const endText = (wall: Millis, { notAfter }: Certificate): string =>
  `the certificate ${notAfter < wall ? 'has expired' : 'expires'} on ${minuteText(notAfter)}`;

function certificateFaults(state: State, name: string, certificate: Certificate | null): string[] {
  const { wall } = state;
  const command = `\`shoal domain cert '${name}' CHAIN KEY\``;
  if (!certificate)
    return isWildcard(name) && !zoneOf(state, name)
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
  if (ordererOf(state, name) === undefined)
    return ['only operator hosts can request certificates, and none is alive'];
  const ordered = orderedName(state, name);
  const order = orderOf(state, ordered);
  if (!order?.fault) return [];
  const sooner =
    order.limitedUntil > state.wall ? '' : `, or now with \`shoal domain retry ${shellWord(name)}\``;
  return [`${faultText(order)} (next try on ${minuteText(dueAt(state, ordered))}${sooner})`];
}

/** The text may end with a link, so whatever follows must begin with a space. */
export const faultText = ({ fault }: Order): string => fault?.whole ?? fault?.text ?? '';

/** Returns null unless the domain's certificate has been overdue for a day. */
export function overdueText(state: State, domain: Domain): string | null {
  const { name } = domain;
  const since = isOrdered(state, domain) ? overdueSince(state, orderedName(state, name)) : null;
  if (since === null) return null;
  const certificate = certificateOf(state, name);
  return certificate
    ? `the renewal of ${name} is overdue since ${minuteText(since)}, and ${endText(state.wall, certificate)}`
    : `${name} has no certificate, although one should have been ordered by ${minuteText(since)}`;
}

/** Lists the domains whose certificate has been overdue for a day. */
export function renewalWarnings(state: State): string[] {
  if (!versions(state.table).some(({ kind }) => kind === 'certificate' || kind === 'order')) return [];
  const lines = domainsOf(state).flatMap((domain) => {
    const what = overdueText(state, domain);
    return what === null ? [] : `${what}: \`shoal domain ls\` shows why it fails`;
  });
  if (lines.length <= MAX_WARNINGS + 1) return lines;
  return [
    ...lines.slice(0, MAX_WARNINGS),
    `${lines.length - MAX_WARNINGS} more domains cannot get a new certificate`,
  ];
}
