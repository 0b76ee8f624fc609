/** Describes what a specification uses in the form of grants, and lists the stored grants (rule A10). */

import type { ServiceSpec } from '../../base/contract/spec.ts';
import type { Grant } from '../../base/contract/users.ts';
import { accessRuleText, domainAccessLabelOf } from '../../base/formats/access.ts';
import { AUTO_PORT, grantSubject, uniqueGrants } from '../../base/formats/grants.ts';
import { PORT_ADDRESSES_LABEL } from '../../base/formats/labels.ts';
import { type DomainRoute, routeText } from '../../base/formats/route.ts';
import type { State } from '../../base/state.ts';
import { fileUses } from '../../model/files/uses.ts';
import { loadObjects } from '../../model/objects/store.ts';
import { type StoredGrant, stackGrantsType } from '../../model/objects/types/stack-grants.ts';
import { networksOf } from '../../model/services/attachments.ts';
import { checkedMountsOf } from '../../model/services/options/mounts.ts';
import { portsOf, type Service } from '../../model/services/read.ts';
import { routesOf } from '../../model/services/routes.ts';

const portName = (number: number, protocol: string): string =>
  `${number || AUTO_PORT}${protocol === 'tcp' ? '' : `/${protocol}`}`;

/**
 * The label with the addresses has port numbers of its own, and limits only the ports that a task's own host
 * opens.
 */
export function portGrants(spec: ServiceSpec): Grant[] {
  const label = spec.TaskTemplate.ContainerSpec.Labels?.[PORT_ADDRESSES_LABEL];
  const bindings = (label?.split(',') ?? []).map((one) => {
    const [, address = '', number, target] = /^(.*):(\d*):([^:]*)$/.exec(one) ?? [];
    return { address: address.toLowerCase(), number: Number(number), target };
  });
  const names = portsOf(spec).flatMap(({ PublishedPort = 0, TargetPort, Protocol = 'tcp', PublishMode }) => {
    const own = bindings.filter(({ target }) => target === `${TargetPort}/${Protocol}`);
    const bound = own.map(({ address, number }) => `${address}:${portName(number, Protocol)}`);
    const isLimited = PublishMode === 'host' && own.some(({ number }) => number === PublishedPort);
    return isLimited ? bound : [...bound, portName(PublishedPort, Protocol)];
  });
  return uniqueGrants(names.map((name): Grant => ({ kind: 'port', name })));
}

export function domainGrant(spec: ServiceSpec, route: DomainRoute): Grant {
  const name = routeText({ ...route, port: null, redirect: null });
  return { kind: 'domain', name, access: accessRuleText(spec) ?? domainAccessLabelOf(spec) };
}

export const exclusiveGrants = (spec: ServiceSpec): Grant[] => [
  ...portGrants(spec),
  ...routesOf(spec).map((route) => domainGrant(spec, route)),
];

export const namedMounts = ({ TaskTemplate }: ServiceSpec) =>
  checkedMountsOf(TaskTemplate).flatMap((mount) => (mount.Type === 'volume' && mount.Source ? mount : []));

/** Lists all that a specification uses, in the form of `grantSubject`. */
export const grantSubjects = (spec: ServiceSpec, stack: string | null): string[] => [
  ...exclusiveGrants(spec).map(grantSubject),
  ...namedMounts(spec).map(({ Source }) => `volume ${Source}`),
  ...networksOf({ spec, stack }).map((name) => `network ${name}`),
  ...fileUses(spec).map(({ kind, name }) => `${kind} ${name}`),
];

/** Cache of subjects by service, since a range of ports asks once for each port. */
const known = new WeakMap<Service, Set<string>>();

function subjectsOf(service: Service): Set<string> {
  const { spec, next, stack } = service;
  const subjects =
    known.get(service) ??
    new Set([spec, next?.spec].flatMap((one) => (one ? grantSubjects(one, stack) : [])));
  known.set(service, subjects);
  return subjects;
}

/** Lists the services of all stacks that use what a grant is about. */
export function servicesUsingGrant({ services }: State, grant: Grant): Service[] {
  const subject = grantSubject(grant);
  return [...services.values()].filter((one) => subjectsOf(one).has(subject));
}

export const storedGrants = (state: State): (StoredGrant & { stack: string })[] =>
  loadObjects(state, stackGrantsType).flatMap(({ name: stack, value }) =>
    (value?.grants ?? []).map((grant) => ({ ...grant, stack })),
  );
