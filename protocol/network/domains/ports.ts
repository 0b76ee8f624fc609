/** The proxies need ports 80 and 443 on every host. */

import type { ServiceSpec } from '../../base/contract/spec.ts';
import { isProxyPort } from '../../model/services/published.ts';
import { sharedPortsOf } from '../../model/services/read.ts';

export const proxyPortOf = (spec: ServiceSpec): number | undefined =>
  sharedPortsOf(spec).find(({ PublishedPort, Protocol }) => isProxyPort(PublishedPort, Protocol))
    ?.PublishedPort;

export function portsFault(all: readonly ServiceSpec[]): string | null {
  const holder = all.find((one) => proxyPortOf(one) !== undefined);
  return holder
    ? `domains need port ${proxyPortOf(holder)}, which belongs to service ${holder.Name}: deploy that with another port first`
    : null;
}
