/**
 * Derives the specification of an earlier release that runs in the place of a failed one (rule C90).
 */

import type { PortConfig, ServiceSpec } from '../../base/contract/spec.ts';
import { accessRuleText } from '../../base/formats/access.ts';
import { DOMAINS_LABEL } from '../../base/formats/labels.ts';
import { hlcOfStamp } from '../../base/time.ts';
import { sameValue } from '../../base/wire/same.ts';
import { ENDPOINT_GROUP, type Generation } from '../../rows/records/generation.ts';
import { labelGroup } from '../../rows/records/label.ts';
import { latestEntry, type Table } from '../../rows/records/table.ts';
import { attachmentsOrDefault, hasOnlyInternalNetworks, withAttachments } from './attachments.ts';
import { readDeferredRemovals } from './deferred.ts';
import { ingressPortsOf, UPDATE_CONFIG_GROUP } from './parts.ts';
import { PROTECTED_DOMAINS_GROUP } from './private.ts';
import {
  containerPortsByAddress,
  isProxyPort,
  portKey,
  portsBypassingRule,
  publishedAddresses,
  withoutIngressPorts,
  withPortsAndRoutes,
} from './published.ts';
import { releaseSettings } from './release-settings.ts';
import type { Release } from './releases/record.ts';
import { specOfVersion, withFormerAccessRule } from './releases/setup.ts';
import { routedPorts, routesOf } from './routes.ts';

const DOMAINS = labelGroup(DOMAINS_LABEL);

/** Any other setting is stored in the field group of its name. */
const GROUPS_OF_SETTING: Record<string, string[]> = {
  Ports: [ENDPOINT_GROUP],
  EndpointMode: [ENDPOINT_GROUP],
  [DOMAINS]: [DOMAINS, PROTECTED_DOMAINS_GROUP],
};

/**
 * `from` is the generation that has failed. Settings that were written after it are meant for the version
 * that runs.
 */
export function rolledBackSpec(
  table: Table,
  id: string,
  failed: ServiceSpec,
  { from, version }: { from: Generation; version: Release },
): ServiceSpec {
  const isLater = (key: string): boolean =>
    (GROUPS_OF_SETTING[key] ?? [key]).some(
      (group) => (latestEntry(table, 'service', id, group)?.row.hlc ?? 0) > hlcOfStamp(from),
    );
  const stays = (key: string): boolean => key === UPDATE_CONFIG_GROUP || isLater(key);
  const present = releaseSettings(failed);
  const settings = version.settings && { ...version.settings };
  if (settings)
    for (const key of Object.keys({ ...present, ...settings }).filter(stays)) settings[key] = present[key];
  const spec = specOfVersion(failed, { ...version, settings });
  if (!version.isWhole) return spec;
  const joined = withNetworksOf(failed, spec, readDeferredRemovals(table, id)?.handedOver ?? []);
  return withDomainsForPorts(
    failed,
    isLater(DOMAINS) ? joined : withFormerAccessRule(joined, version.accessRule),
  );
}

/**
 * A dropped port does not return if it would bypass an access rule, or if the proxy has it now. The failed
 * file's domains stay in its place.
 */
export function withDomainsForPorts(failed: ServiceSpec, earlier: ServiceSpec): ServiceSpec {
  const routes = routesOf(failed);
  const locked = accessRuleText(earlier) === undefined ? [] : [failed, earlier].flatMap(routedPorts);
  const isBarred = (port: PortConfig): boolean =>
    portsBypassingRule(earlier, locked).includes(port) ||
    (routes.length > 0 && isProxyPort(port.PublishedPort, port.Protocol));
  const asked = publishedAddresses(failed);
  const closed = ingressPortsOf(earlier).filter((port) => isBarred(port) && !asked.includes(portKey(port)));
  if (closed.length === 0) return earlier;
  const opened = [...containerPortsByAddress(earlier).values()];
  const ledBack = routes.map((route) =>
    opened.includes(route.port) ? route : { ...route, port: closed[0]!.TargetPort },
  );
  return withPortsAndRoutes(withoutIngressPorts(earlier, closed), [], ledBack);
}

/**
 * Adds the networks of the failed release, since the database may have moved there. If all networks of the
 * earlier release are internal, the added ones count as internal too.
 */
export function withNetworksOf(
  failed: ServiceSpec,
  earlier: ServiceSpec,
  handedOver: readonly string[],
): ServiceSpec {
  const isFree = (name: string): boolean => !handedOver.includes(name);
  const own = attachmentsOrDefault(earlier);
  const added = attachmentsOrDefault(failed);
  if (sameValue(own, added)) return earlier;
  const joined = added.map((one) => ({
    ...one,
    isInternal: one.isInternal || hasOnlyInternalNetworks(earlier),
  }));
  const returned = own
    .filter(({ network }) => isFree(network))
    .map((one) => ({ ...one, aliases: one.aliases.filter(isFree) }));
  return withAttachments(earlier, [...returned, ...joined]);
}
