/** Lists the front pages of a service's domains, and the tasks at which an agent can request them (rules C57, E24). */

import { isWildcard } from '../../base/formats/route.ts';
import { usuallyServesHttp } from '../../base/formats/web-port.ts';
import type { State } from '../../base/state.ts';
import { findServices, isFailure } from '../../model/services/find.ts';
import { portsOf, type Service } from '../../model/services/read.ts';
import { backendsIn } from '../../network/dns/entries.ts';
import { optionsOf, routesOf } from '../../network/domains/routes.ts';
import { watchesRequests } from '../trial/failing-path.ts';

const MAX_PAGES = 10;
const MAX_TASKS = 3;
const LOCAL_PAGE = { url: 'http://localhost/', path: '/', name: 'localhost' };

export interface FrontPage {
  service: string;
  /** as a visitor types it */
  url: string;
  /** as the container gets it */
  path: string;
  name: string;
  port: number;
  /** `address:port` of some tasks that serve it now */
  serving: string[];
}

const pageRoutesOf = ({ spec }: Service) =>
  routesOf(spec).filter(
    (route) =>
      route.redirect === null && !isWildcard(route.name) && !optionsOf(spec, route).includes('https-task'),
  );

export function frontPages(state: State, service: Service): FrontPage[] {
  const zone = state.zone.services.get(service.id);
  const routes = pageRoutesOf(service);
  if (!zone || routes.length === 0 || !watchesRequests(service)) return [];
  const backends = backendsIn(state, service, zone);
  const pages = routes.flatMap((route) => {
    const { name, port, isPlain } = route;
    const options = optionsOf(service.spec, route);
    const serving = backends.find((one) => one.port === port)?.to.slice(0, MAX_TASKS) ?? [];
    const url = `${isPlain ? 'http' : 'https'}://${name}${route.path}/`;
    const path = options.includes('strip-path') ? '/' : `${route.path}/`;
    return serving.length > 0 ? { service: service.name, url, path, name, port, serving } : [];
  });
  return pages.slice(0, MAX_PAGES);
}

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

const webPortsOf = ({ spec }: Service): number[] =>
  portsOf(spec).flatMap(({ Protocol, TargetPort }) =>
    Protocol !== 'udp' && usuallyServesHttp(TargetPort) ? TargetPort : [],
  );

function portPages(state: State, service: Service): FrontPage[] {
  const zone = state.zone.services.get(service.id);
  if (!zone || !watchesRequests(service)) return [];
  const pages = webPortsOf(service).flatMap((port) => {
    const serving = backendsIn(state, service, zone, [port]).find((one) => one.port === port)?.to ?? [];
    return serving.length > 0 ? { ...LOCAL_PAGE, service: service.name, port, serving } : [];
  });
  return pages.slice(0, MAX_PAGES);
}

/** True if the service has front pages while its tasks run. */
export const hasPages = (service: Service): boolean =>
  watchesRequests(service) && (webPortsOf(service).length > 0 || pageRoutesOf(service).length > 0);

/** A service without a domain has its front pages at its published ports. */
export function pagesOf(state: State, service: Service): FrontPage[] {
  const pages = frontPages(state, service);
  return pages.length > 0 ? pages : portPages(state, service);
}

/** Lists the front pages of the stack or service of this name. */
export function pagesWithPorts(state: State, wanted: string) {
  const services = findServices(state, wanted);
  return isFailure(services) ? services : services.flatMap((service) => pagesOf(state, service));
}

export const answerText = ({ service, path, port }: FrontPage, status: number): string =>
  `${service} answers GET ${path} on its port ${port} with status ${status}`;

/** Judges single answers. Only status 500 counts, since 502 and 503 are usual while a backend starts, or during maintenance. */
export function serverErrorsIn(pages: readonly FrontPage[], statuses: readonly (number | null)[]): string[] {
  const failing = pages.filter((_, at) => statuses[at] === 500);
  return [...new Set(failing.map((page) => answerText(page, 500)))];
}
