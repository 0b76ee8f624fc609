/** Adds domains to services and removes them. */

import type { Failure } from '../../../base/contract/errors.ts';
import type { ServiceSpec } from '../../../base/contract/spec.ts';
import { failure } from '../../../base/failures/errors.ts';
import {
  accessRuleText,
  domainAccessLabelOf,
  PUBLIC_ACCESS,
  readProxyOptions,
  ruleUnlessPublic,
  serviceOrTaskLabel,
} from '../../../base/formats/access.ts';
import {
  ADDED_PROXY_OPTIONS_LABEL,
  ADDED_ROUTES_LABEL,
  DEFAULT_ROUTE_PORT_LABEL,
  DOMAIN_ACCESS_LABEL,
  DOMAINS_LABEL,
  EFFECTIVE_ACCESS_LABEL,
} from '../../../base/formats/labels.ts';
import { type DomainRoute, HTTP_PORT, routeKey, routeText } from '../../../base/formats/route.ts';
import { mayServeHttp } from '../../../base/formats/web-port.ts';
import type { Command } from '../../../base/input.ts';
import type { State } from '../../../base/state.ts';
import { shoalCommand } from '../../../base/text/shell-word.ts';
import { findService, isFailure, notFound } from '../../../model/services/find.ts';
import { portsOf, type Service } from '../../../model/services/read.ts';
import { routesFromCommand, routesFromCompose } from '../../../model/services/routes.ts';
import { withSpecLabels } from '../../../model/services/write.ts';
import { explicitlyPublicRoutes, hasDomainRule } from '../../../network/domains/access/names.ts';
import { stillProtectedNotes } from '../../../network/domains/access/notes.ts';
import { domainsOf } from '../../../network/domains/routes.ts';
import { probedTasks } from '../../../views/queries/probed.ts';
import { applyChange } from '../../change/apply.ts';
import { newlyPublicDomain } from '../../guards/access-rules.ts';
import type { Change } from '../../guards/change.ts';
import { findingSubject, type NoteFields, noteFindings, toNoteFields } from '../../notes/findings.ts';
import { openedPathNotes } from '../../users/opened-path-notes.ts';
import { withDefaultRoutePort } from '../deploy/default-port.ts';

const optionsText = (all: ReturnType<typeof readProxyOptions>): string | undefined =>
  all.map(({ option, route }) => `${option}=${route}`).join(', ') || undefined;

/**
 * Removes the routes of `shoal expose` for which `isGone` is true, and adds the routes in `added` with these
 * options.
 */
function withRoutes(
  spec: ServiceSpec,
  isGone: (route: DomainRoute) => boolean,
  added: DomainRoute[] = [],
  options: string[] = [],
): ServiceSpec {
  const kept = routesFromCommand(spec).filter((route) => !isGone(route));
  const all = [
    ...readProxyOptions(spec.Labels?.[ADDED_PROXY_OPTIONS_LABEL]).filter(({ route }) =>
      kept.some((one) => routeKey(one) === route),
    ),
    ...added.flatMap((one) =>
      one.redirect ? [] : options.map((option) => ({ option, route: routeKey(one) })),
    ),
  ];
  return withSpecLabels(spec, {
    [ADDED_ROUTES_LABEL]: [...kept, ...added].map(routeText).join(', ') || undefined,
    [ADDED_PROXY_OPTIONS_LABEL]: optionsText(all),
  });
}

/** Stores the choice of `--access`. Without one, the routes that `held` has as public stay so. */
function withAccess(held: ServiceSpec, spec: ServiceSpec, access: string | undefined): ServiceSpec {
  const accessRule = ruleUnlessPublic(access);
  const chosen = accessRule === undefined ? routesFromCommand(spec).map(routeKey) : [];
  const open = access === undefined ? explicitlyPublicRoutes(held) : chosen;
  const options = [
    ...readProxyOptions(spec.Labels?.[ADDED_PROXY_OPTIONS_LABEL]).filter(
      ({ option }) => option !== PUBLIC_ACCESS,
    ),
    ...open.map((route) => ({ option: PUBLIC_ACCESS, route })),
  ];
  const marked = withSpecLabels(spec, { [ADDED_PROXY_OPTIONS_LABEL]: optionsText(options) });
  return access === undefined ? marked : withSpecLabels(marked, { [EFFECTIVE_ACCESS_LABEL]: accessRule });
}

const inFile = (route: DomainRoute, { name }: Service): Failure =>
  failure(
    'BAD_REQUEST',
    `${route.name}${route.path} is set in the label ${DOMAINS_LABEL} of ${name}: change it in the compose file, and deploy again`,
  );

/**
 * Returns the only port that the tasks listen on, if a route would otherwise fall back to a closed port 80.
 */
function foundPort(state: State, service: Service): number | undefined {
  const { spec } = service;
  const isNamed =
    portsOf(spec).some(({ Protocol }) => Protocol !== 'udp') || spec.Labels?.[DEFAULT_ROUTE_PORT_LABEL];
  const [port, ...others] = new Set(
    probedTasks(state, service).flatMap(({ claim }) => claim.body.listening ?? []),
  );
  if (isNamed || port === undefined || others.length > 0) return undefined;
  return port !== HTTP_PORT && mayServeHttp(port) ? port : undefined;
}

export function exposeService(
  state: State,
  { service: name, routes: given, access, options }: Extract<Command, { command: 'expose' }>,
): ({ service: string; routes: string[] } & NoteFields) | Failure {
  const service = findService(state, name);
  if (isFailure(service)) return service;
  const open = given.filter((route) => route.port === null && route.redirect === null);
  const port = open.length > 0 ? foundPort(state, service) : undefined;
  const routes = given.map((route) => (port && open.includes(route) ? { ...route, port } : route));
  const ofPort = port ? [`${service.name} only listens on port ${port}, so requests go there`] : [];
  const keys = new Set(routes.map(routeKey));
  const written = routesFromCompose(service.spec).find((route) => keys.has(routeKey(route)));
  if (written) return inFile(written, service);
  const isInFile =
    serviceOrTaskLabel(service.spec, DOMAIN_ACCESS_LABEL) ??
    service.spec.TaskTemplate.ContainerSpec.Labels?.[DOMAINS_LABEL];
  if (access !== undefined && isInFile !== undefined)
    return failure(
      'BAD_REQUEST',
      `the compose file decides who can access ${service.name}: write \`${DOMAIN_ACCESS_LABEL}: ${access}\` there, and deploy again`,
    );
  const routed = withRoutes(service.spec, (one) => keys.has(routeKey(one)), routes, options);
  const spec = withDefaultRoutePort(service.spec, withAccess(service.spec, routed, access));
  const part = ruleUnlessPublic(access) === undefined ? 'labels' : 'lock';
  const change = { origin: 'label', services: [{ held: service, spec, part }] } as const;
  const isUnsaid = (access ?? accessRuleText(spec) ?? domainAccessLabelOf(spec)) === undefined;
  const openName = isUnsaid && newlyPublicDomain(state, { held: service, spec });
  if (openName)
    return failure(
      'BAD_REQUEST',
      `${service.name} is private now, but ${openName} has no access rule: first run \`${shoalCommand('access', 'set', 'RULE', '--domain', openName)}\`, or deploy the service with the label \`${DOMAIN_ACCESS_LABEL}: ${PUBLIC_ACCESS}\``,
      'access-rules',
    );
  const opened = openedPathNotes(state, change);
  const applied = applyChange(state, change);
  if (isFailure(applied)) return applied;
  const note = `the compose file also sets a domain for ${service.name}: write \`${DOMAIN_ACCESS_LABEL}: ${access}\` there too, so that the domain is private wherever you deploy that file`;
  const isOfFile =
    ruleUnlessPublic(access) !== undefined &&
    routesFromCompose(spec).some((route) => !hasDomainRule(state, route.name));
  const subject = findingSubject(service.name);
  const findings = [
    ...opened,
    ...noteFindings('found-port', subject, ofPort),
    ...noteFindings('rule-not-in-file', subject, isOfFile ? [note] : []),
    ...noteFindings('still-private', subject, stillProtectedNotes(state, spec, access)),
  ];
  return { service: service.name, routes: routes.map(routeText), ...toNoteFields(findings) };
}

/** A domain without a path stands for all its paths, and for the redirects to it. */
const covers = (named: DomainRoute, route: DomainRoute): boolean =>
  named.path === '' ? [route.name, route.redirect].includes(named.name) : routeKey(named) === routeKey(route);

export function unexposeRoutes(
  state: State,
  named: DomainRoute[],
): ({ removed: string[] } & NoteFields) | Failure {
  const services = [...state.services.values()];
  for (const one of named) {
    const isCovered = (route: DomainRoute): boolean => covers(one, route);
    if (services.some(({ spec }) => routesFromCommand(spec).some(isCovered))) continue;
    const holder = services.find(({ spec }) => routesFromCompose(spec).some(isCovered));
    if (holder) return inFile(one, holder);
    const known = domainsOf(state).flatMap(({ routes }) => routes.map(routeKey));
    return notFound('domain', routeKey(one), new Set(known));
  }
  const isGone = (route: DomainRoute): boolean => named.some((one) => covers(one, route));
  const holders = services.filter(({ spec }) => routesFromCommand(spec).some(isGone));
  const change: Change = {
    origin: 'remove',
    services: holders.map((held) => ({ held, spec: withRoutes(held.spec, isGone), part: 'labels' })),
  };
  const findings = openedPathNotes(state, change);
  const applied = applyChange(state, change);
  if (isFailure(applied)) return applied;
  const removed = holders.flatMap(({ spec }) => routesFromCommand(spec).filter(isGone).map(routeText));
  return { removed, ...toNoteFields(findings) };
}
