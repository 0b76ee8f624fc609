/** The proxies need ports 80 and 443 on every host. */

import type { ServiceSpec } from '../../base/contract/spec.ts';
import { isProxyPort } from '../../model/services/published.ts';
import { ingressPortsOf } from '../../model/services/read.ts';

export const proxyPortTakenBy = (spec: ServiceSpec): number | undefined =>
  ingressPortsOf(spec).find(({ PublishedPort, Protocol }) => isProxyPort(PublishedPort, Protocol))
    ?.PublishedPort;

export function proxyPortsFault(all: readonly ServiceSpec[]): string | null {
  const holder = all.find((one) => proxyPortTakenBy(one) !== undefined);
  return holder
    ? `domains need port ${proxyPortTakenBy(holder)}, which belongs to service ${holder.Name}: deploy that with another port first`
    : null;
}
