/**
 * Adds DNS aliases to services: their `container_name`, since shoal names containers itself, and the aliases
 * in `links`.
 */

import { isReservedDnsName } from '../../../protocol/base/formats/stack-name.ts';
import type { LinkDraft, ProjectDraft, ServiceDraft } from '../draft.ts';
import { note, problem, type Report } from '../report.ts';
import { missingService } from './profiles.ts';

/** Adds the names to every network of the service. A service that lists none is on `default`. */
const addAliases = (draft: ServiceDraft, names: string[]): void => {
  const networks = draft.networks?.size
    ? draft.networks
    : [['default', { at: draft.at, aliases: [] }] as const];
  draft.networks = new Map(
    [...networks].map(([network, { at, aliases }]) => [
      network,
      { at, aliases: [...new Set([...aliases, ...names])] },
    ]),
  );
};

const ONLY_IN_DNS =
  "this name works only in DNS: shoal names the containers itself, so scripts need `shoal exec` with the service's name instead of `docker exec`";

export const applyContainerNames = ({ services }: ProjectDraft, report: Report): void => {
  const owners = new Map<string, string>();
  for (const [service, draft] of services) {
    if (!draft.containerName) continue;
    const { name, at } = draft.containerName;
    const key = `services.${service}.container_name`;
    const owner = owners.get(name);
    if (owner !== undefined) problem(report, at, key, `${owner} has the name ${name} too; choose another`);
    owners.set(name, service);
    if (name === service) note(report, 'dns-only', at, key, ONLY_IN_DNS);
    else if (isReservedDnsName(name))
      note(report, 'no-effect', at, key, `no effect here: the name ${name} is reserved in DNS`);
    else if (services.has(name))
      note(report, 'no-effect', at, key, `no effect here: ${name} is already the name of another service`);
    else {
      addAliases(draft, [name]);
      note(report, 'dns-only', at, key, ONLY_IN_DNS);
    }
  }
};

/** Returns one line about a link that leads nowhere, or undefined. */
const linkFault = ({ service, alias }: LinkDraft, project: ProjectDraft): string | undefined => {
  const { services } = project;
  if (!services.has(service)) return missingService(project, service);
  return alias !== service && services.has(alias)
    ? `${alias} is already the name of a service; use another alias for ${service}`
    : undefined;
};

export const applyLinks = (project: ProjectDraft, report: Report): void => {
  const aliased: LinkDraft[] = [];
  for (const [name, { links = [] }] of project.services)
    for (const link of links) {
      const fault = linkFault(link, project);
      if (fault !== undefined) problem(report, link.at, `services.${name}.links`, fault);
      else if (link.alias !== link.service) aliased.push(link);
    }
  for (const [service, links] of Map.groupBy(aliased, (link) => link.service))
    addAliases(
      project.services.get(service)!,
      links.map(({ alias }) => alias),
    );
};
