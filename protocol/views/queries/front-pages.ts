/** Lists the front pages of a service, and the tasks at which an agent can request them (rules C57, E24). */

import type { ServiceSpec } from '../../base/contract/spec.ts';
import { WATCH_REQUESTS_HINT } from '../../base/formats/check.ts';
import {
  describePageFlaw,
  type FrontPageResponse,
  MAX_FRONT_PAGE_URL_LENGTH,
  MAX_FRONT_PAGES,
} from '../../base/formats/probed.ts';
import { usuallyServesHttp } from '../../base/formats/web-port.ts';
import type { State } from '../../base/state.ts';
import { findServiceOrStack, isFailure } from '../../model/services/find.ts';
import { portsOf, type Service } from '../../model/services/read.ts';
import { declaredRoutes, proxyOptionsOf, routesOf } from '../../model/services/routes.ts';
import { serviceBackends } from '../../network/dns/entries.ts';
import { routeOrigin, visitableRoutes } from '../../network/domains/check-port.ts';
import { areRequestsWatched } from '../trial/failing-path.ts';

const MAX_TASKS = 3;

export interface VisitorRequest {
  /** as a visitor types it */
  url: string;
  /** as the container gets it */
  path: string;
  name: string;
  /** absent: no proxy is in between. `stripped` is the prefix that the proxy removes. */
  route?: { path: string; stripped: string; isTls: boolean };
  /** the routes of all services; without them, no redirect is followed */
  routes?: { name: string; path: string }[];
}

export interface FrontPageRequest extends VisitorRequest {
  port: number;
}

export interface ServedFrontPage extends FrontPageRequest {
  service: string;
  /** `address:port` of some tasks that serve it now */
  serving: string[];
}

export const unproxiedRequest = (name: string, path = '/'): VisitorRequest => ({
  url: `http://${name}${path}`,
  name,
  path,
});

export const domainFrontPages = (spec: ServiceSpec): FrontPageRequest[] =>
  visitableRoutes(spec).map((one) => {
    const { name, port, path } = one;
    const options = proxyOptionsOf(spec, one);
    const stripped = options.includes('strip-path') ? path : '';
    const route = { path, stripped, isTls: options.includes('https-task') };
    return { url: `${routeOrigin(one)}${path}/`, path: stripped ? '/' : `${path}/`, name, port, route };
  });

const portPages = (spec: ServiceSpec): FrontPageRequest[] =>
  portsOf(spec)
    .filter(({ Protocol, TargetPort }) => Protocol !== 'udp' && usuallyServesHttp(TargetPort))
    .map(({ TargetPort: port }) => ({ ...unproxiedRequest(`localhost:${port}`), port }));

/** A service without a domain has its front pages at its published ports. */
export function frontPagesOf(service: Service): FrontPageRequest[] {
  if (!areRequestsWatched(service)) return [];
  const pages = domainFrontPages(service.spec).filter(({ url }) => url.length <= MAX_FRONT_PAGE_URL_LENGTH);
  return (pages.length > 0 ? pages : portPages(service.spec)).slice(0, MAX_FRONT_PAGES);
}

export function withMeshRoutes(state: State, pages: FrontPageRequest[]): FrontPageRequest[] {
  if (pages.length === 0) return [];
  const routes = [...state.services.values()].flatMap(({ spec }) => declaredRoutes(spec));
  return pages.map((page) => ({ ...page, routes }));
}

export function servedFrontPages(state: State, service: Service): ServedFrontPage[] {
  const zone = state.zone.services.get(service.id);
  if (!zone) return [];
  return withMeshRoutes(state, frontPagesOf(service)).flatMap((page) => {
    const backend = serviceBackends(state, service, zone, [page.port]).find(({ port }) => port === page.port);
    const serving = backend?.to.slice(0, MAX_TASKS) ?? [];
    return serving.length > 0 ? { ...page, service: service.name, serving } : [];
  });
}

export const servedDomainPages = (state: State, service: Service): ServedFrontPage[] =>
  servedFrontPages(state, service).filter(({ route }) => route);

/** Lists each domain of the stack or service of this name. */
export function findDomainPages(state: State, wanted: string) {
  const services = findServiceOrStack(state, wanted);
  if (isFailure(services)) return services;
  return services.flatMap((service) => {
    const pages = servedDomainPages(state, service);
    const names = new Set(routesOf(service.spec).map(({ name }) => name));
    return [...names].map((name) => ({
      service: service.name,
      name,
      pages: pages.filter((page) => page.name === name),
    }));
  });
}

/** Lists the front pages of the stack or service of this name. */
export function findServedPages(state: State, wanted: string) {
  const services = findServiceOrStack(state, wanted);
  return isFailure(services) ? services : services.flatMap((service) => servedFrontPages(state, service));
}

export const describePageError = (
  service: string,
  { path, port }: FrontPageRequest,
  status: number,
): string => `${service} answers GET ${path} on its port ${port} with status ${status}`;

/** Returns null unless the application turns the visitors of this page away. */
export function visitorRejectionText(
  service: string,
  { url, name }: FrontPageRequest,
  answer: FrontPageResponse,
): string | null {
  if (answer.flaw !== 'loop' && answer.flaw !== 'rejected') return null;
  const fix =
    answer.flaw === 'loop'
      ? `check the redirects of ${service}, and that it trusts the header X-Forwarded-Proto`
      : `add ${name} to the host names that ${service} allows`;
  return `${describePageFlaw(url, answer)}: ${fix} ${WATCH_REQUESTS_HINT}`;
}
