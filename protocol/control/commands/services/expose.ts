/** Adds domains to services and removes them. */

import type { Failure } from '../../../base/contract/errors.ts';
import type { ServiceSpec } from '../../../base/contract/spec.ts';
import { failure } from '../../../base/failures/errors.ts';
import {
  accessOf,
  accessRuleText,
  PUBLIC,
  readOptions,
  unlessPublic,
  writtenLabel,
} from '../../../base/formats/access.ts';
import {
  ACCESS_LABEL,
  ACCESS_RULE_LABEL,
  DEFAULT_PORT_LABEL,
  DOMAINS_LABEL,
  EXPOSED_LABEL,
  EXPOSED_OPTIONS_LABEL,
} from '../../../base/formats/labels.ts';
import { HTTP_PORT, type Route, routeKey, routeText } from '../../../base/formats/route.ts';
import { mayServeHttp } from '../../../base/formats/web-port.ts';
import type { Command } from '../../../base/input.ts';
import type { State } from '../../../base/state.ts';
import { findService, isFailure, notFound } from '../../../model/services/find.ts';
import { portsOf, type Service } from '../../../model/services/read.ts';
import { exposedRoutes, writtenRoutes } from '../../../model/services/routes.ts';
import { withLabels } from '../../../model/services/write.ts';
import { exposedAsPublic, hasDomainRule } from '../../../network/domains/access/names.ts';
import { stillPrivateNotes } from '../../../network/domains/access/notes.ts';
import { domainsOf } from '../../../network/domains/routes.ts';
import { probedTasks } from '../../../views/queries/probed.ts';
import { applyChange } from '../../change/apply.ts';
import { newOpenName } from '../../guards/access-rules.ts';
import type { Change } from '../../guards/change.ts';
import { openedPaths } from '../../guards/opened-paths.ts';
import { openPathNotes } from '../../notes/domains.ts';
import { findingsOf, type Noted, noted, subjectOf } from '../../notes/findings.ts';
import { openedPathNotes } from '../../users/opened-path-notes.ts';
import { withDefaultPort } from '../deploy/default-port.ts';

const optionsText = (all: ReturnType<typeof readOptions>): string | undefined =>
  all.map(({ option, route }) => `${option}=${route}`).join(', ') || undefined;

/** Removes the routes of `shoal expose` for which `isGone` is true, and adds the routes in `added` with these options. */
function withRoutes(
  spec: ServiceSpec,
  isGone: (route: Route) => boolean,
  added: Route[] = [],
  options: string[] = [],
): ServiceSpec {
  const kept = exposedRoutes(spec).filter((route) => !isGone(route));
  const all = [
    ...readOptions(spec.Labels?.[EXPOSED_OPTIONS_LABEL]).filter(({ route }) =>
      kept.some((one) => routeKey(one) === route),
    ),
    ...added.flatMap((one) =>
      one.redirect ? [] : options.map((option) => ({ option, route: routeKey(one) })),
    ),
  ];
  return withLabels(spec, {
    [EXPOSED_LABEL]: [...kept, ...added].map(routeText).join(', ') || undefined,
    [EXPOSED_OPTIONS_LABEL]: optionsText(all),
  });
}

/** Stores the choice of `--access`. Without one, the routes that `held` has as public stay so. */
function withAccess(held: ServiceSpec, spec: ServiceSpec, access: string | undefined): ServiceSpec {
  const accessRule = unlessPublic(access);
  const chosen = accessRule === undefined ? exposedRoutes(spec).map(routeKey) : [];
  const open = access === undefined ? exposedAsPublic(held) : chosen;
  const options = [
    ...readOptions(spec.Labels?.[EXPOSED_OPTIONS_LABEL]).filter(({ option }) => option !== PUBLIC),
    ...open.map((route) => ({ option: PUBLIC, route })),
  ];
  const marked = withLabels(spec, { [EXPOSED_OPTIONS_LABEL]: optionsText(options) });
  return access === undefined ? marked : withLabels(marked, { [ACCESS_RULE_LABEL]: accessRule });
}

const inFile = (route: Route, { name }: Service): Failure =>
  failure(
    'BAD_REQUEST',
    `${route.name}${route.path} is set in the label ${DOMAINS_LABEL} of ${name}: change it in the compose file, and deploy again`,
  );

/** Returns the only port that the tasks listen on, if a route would otherwise fall back to a closed port 80. */
function foundPort(state: State, service: Service): number | undefined {
  const { spec } = service;
  const isNamed =
    portsOf(spec).some(({ Protocol }) => Protocol !== 'udp') || spec.Labels?.[DEFAULT_PORT_LABEL];
  const [port, ...others] = new Set(
    probedTasks(state, service).flatMap(({ claim }) => claim.body.listening ?? []),
  );
  if (isNamed || port === undefined || others.length > 0) return undefined;
  return port !== HTTP_PORT && mayServeHttp(port) ? port : undefined;
}

export function expose(
  state: State,
  { service: name, routes: given, access, options }: Extract<Command, { command: 'expose' }>,
): ({ service: string; routes: string[] } & Noted) | Failure {
  const service = findService(state, name);
  if (isFailure(service)) return service;
  const open = given.filter((route) => route.port === null && route.redirect === null);
  const port = open.length > 0 ? foundPort(state, service) : undefined;
  const routes = given.map((route) => (port && open.includes(route) ? { ...route, port } : route));
  const ofPort = port ? [`${service.name} only listens on port ${port}, so requests go there`] : [];
  const keys = new Set(routes.map(routeKey));
  const written = writtenRoutes(service.spec).find((route) => keys.has(routeKey(route)));
  if (written) return inFile(written, service);
  const isInFile =
    writtenLabel(service.spec, ACCESS_LABEL) ??
    service.spec.TaskTemplate.ContainerSpec.Labels?.[DOMAINS_LABEL];
  if (access !== undefined && isInFile !== undefined)
    return failure(
      'BAD_REQUEST',
      `the compose file decides who can access ${service.name}: write \`${ACCESS_LABEL}: ${access}\` there, and deploy again`,
    );
  const routed = withRoutes(service.spec, (one) => keys.has(routeKey(one)), routes, options);
  const spec = withDefaultPort(service.spec, withAccess(service.spec, routed, access));
  const part = unlessPublic(access) === undefined ? 'labels' : 'lock';
  const change = { origin: 'label', services: [{ held: service, spec, part }] } as const;
  const isUnsaid = (access ?? accessRuleText(spec) ?? accessOf(spec)) === undefined;
  const openName = isUnsaid && newOpenName(state, { held: service, spec });
  if (openName)
    return failure(
      'BAD_REQUEST',
      `${service.name} is private now, but ${openName} has no access rule: first run \`shoal access set RULE --domain '${openName}'\`, or deploy the service with the label \`${ACCESS_LABEL}: ${PUBLIC}\``,
      'access-rules',
    );
  const opened = openedPathNotes(state, openedPaths(state, change), false);
  const bypassed = openPathNotes(state, change);
  const applied = applyChange(state, change);
  if (isFailure(applied)) return applied;
  const note = `the compose file also sets a domain for ${service.name}: write \`${ACCESS_LABEL}: ${access}\` there too, so that the domain is private wherever you deploy that file`;
  const isOfFile =
    unlessPublic(access) !== undefined &&
    writtenRoutes(spec).some((route) => !hasDomainRule(state, route.name));
  const subject = subjectOf(service.name);
  const findings = [
    ...opened,
    ...findingsOf('found-port', subject, ofPort),
    ...findingsOf('open-path', subject, bypassed),
    ...findingsOf('rule-not-in-file', subject, isOfFile ? [note] : []),
    ...findingsOf('still-private', subject, stillPrivateNotes(state, spec, access)),
  ];
  return { service: service.name, routes: routes.map(routeText), ...noted(findings) };
}

/** A domain without a path stands for all its paths, and for the redirects to it. */
const covers = (named: Route, route: Route): boolean =>
  named.path === '' ? [route.name, route.redirect].includes(named.name) : routeKey(named) === routeKey(route);

export function unexpose(state: State, named: Route[]): ({ removed: string[] } & Noted) | Failure {
  const services = [...state.services.values()];
  for (const one of named) {
    const isCovered = (route: Route): boolean => covers(one, route);
    if (services.some(({ spec }) => exposedRoutes(spec).some(isCovered))) continue;
    const holder = services.find(({ spec }) => writtenRoutes(spec).some(isCovered));
    if (holder) return inFile(one, holder);
    const known = domainsOf(state).flatMap(({ routes }) => routes.map(routeKey));
    return notFound('domain', routeKey(one), new Set(known));
  }
  const isGone = (route: Route): boolean => named.some((one) => covers(one, route));
  const holders = services.filter(({ spec }) => exposedRoutes(spec).some(isGone));
  const change: Change = {
    origin: 'remove',
    services: holders.map((held) => ({ held, spec: withRoutes(held.spec, isGone), part: 'labels' })),
  };
  const findings = openedPathNotes(state, openedPaths(state, change), false);
  const applied = applyChange(state, change);
  if (isFailure(applied)) return applied;
  const removed = holders.flatMap(({ spec }) => exposedRoutes(spec).filter(isGone).map(routeText));
  return { removed, ...noted(findings) };
}
