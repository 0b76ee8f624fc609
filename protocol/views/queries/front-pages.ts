/** Lists the front pages of a service, and the tasks at which an agent can request them (rules C57, E24). */

import type { ServiceSpec } from '../../base/contract/spec.ts';
import { IF_INTENDED } from '../../base/formats/check.ts';
import { flawText, MAX_PAGES, MAX_URL, type PageAnswer } from '../../base/formats/probed.ts';
import { usuallyServesHttp } from '../../base/formats/web-port.ts';
import type { State } from '../../base/state.ts';
import { findServices, isFailure } from '../../model/services/find.ts';
import { portsOf, type Service } from '../../model/services/read.ts';
import { givenRoutes, optionsOf, routesOf } from '../../model/services/routes.ts';
import { backendsIn } from '../../network/dns/entries.ts';
import { originOf, visitedRoutes } from '../../network/domains/check-port.ts';
import { watchesRequests } from '../trial/failing-path.ts';

const MAX_TASKS = 3;

export interface Target {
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

export interface Page extends Target {
  port: number;
}

export interface FrontPage extends Page {
  service: string;
  /** `address:port` of some tasks that serve it now */
  serving: string[];
}

export const directTarget = (name: string, path = '/'): Target => ({
  url: `http://${name}${path}`,
  name,
  path,
});

export const domainPages = (spec: ServiceSpec): Page[] =>
  visitedRoutes(spec).map((one) => {
    const { name, port, path } = one;
    const options = optionsOf(spec, one);
    const stripped = options.includes('strip-path') ? path : '';
    const route = { path, stripped, isTls: options.includes('https-task') };
    return { url: `${originOf(one)}${path}/`, path: stripped ? '/' : `${path}/`, name, port, route };
  });

const portPages = (spec: ServiceSpec): Page[] =>
  portsOf(spec)
    .filter(({ Protocol, TargetPort }) => Protocol !== 'udp' && usuallyServesHttp(TargetPort))
    .map(({ TargetPort: port }) => ({ ...directTarget(`localhost:${port}`), port }));

/** A service without a domain has its front pages at its published ports. */
export function pagesOf(service: Service): Page[] {
  if (!watchesRequests(service)) return [];
  const pages = domainPages(service.spec).filter(({ url }) => url.length <= MAX_URL);
  return (pages.length > 0 ? pages : portPages(service.spec)).slice(0, MAX_PAGES);
}

export function withRoutes(state: State, pages: Page[]): Page[] {
  if (pages.length === 0) return [];
  const routes = [...state.services.values()].flatMap(({ spec }) => givenRoutes(spec));
  return pages.map((page) => ({ ...page, routes }));
}

export function servedPages(state: State, service: Service): FrontPage[] {
  const zone = state.zone.services.get(service.id);
  if (!zone) return [];
  return withRoutes(state, pagesOf(service)).flatMap((page) => {
    const backend = backendsIn(state, service, zone, [page.port]).find(({ port }) => port === page.port);
    const serving = backend?.to.slice(0, MAX_TASKS) ?? [];
    return serving.length > 0 ? { ...page, service: service.name, serving } : [];
  });
}

export const frontPages = (state: State, service: Service): FrontPage[] =>
  servedPages(state, service).filter(({ route }) => route);

/** Lists each domain of the stack or service of this name. */
export function pagesByDomain(state: State, wanted: string) {
  const services = findServices(state, wanted);
  if (isFailure(services)) return services;
  return services.flatMap((service) => {
    const pages = frontPages(state, service);
    const names = new Set(routesOf(service.spec).map(({ name }) => name));
    return [...names].map((name) => ({
      service: service.name,
      name,
      pages: pages.filter((page) => page.name === name),
    }));
  });
}

/** Lists the front pages of the stack or service of this name. */
export function pagesWithPorts(state: State, wanted: string) {
  const services = findServices(state, wanted);
  return isFailure(services) ? services : services.flatMap((service) => servedPages(state, service));
}

export const errorText = (service: string, { path, port }: Page, status: number): string =>
  `${service} answers GET ${path} on its port ${port} with status ${status}`;

/** Returns null unless the application turns the visitors of this page away. */
export function rejectionText(service: string, { url, name }: Page, answer: PageAnswer): string | null {
  if (answer.flaw !== 'loop' && answer.flaw !== 'rejected') return null;
  const fix =
    answer.flaw === 'loop'
      ? `check the redirects of ${service}, and that it trusts the header X-Forwarded-Proto`
      : `add ${name} to the host names that ${service} allows`;
  return `${flawText(url, answer)}: ${fix} ${IF_INTENDED}`;
}
