/** Finds the ports at which a Compose project answers IPv6 clients, while its successor would not. */

import { hostBody, hostName } from '../../membership/verdict/view.ts';
import { ingressPortsOf } from '../../model/services/read.ts';
import { type ChangeGuard, faultsPerService } from './change.ts';

/** The host that runs the project is the one that takes its deploy. */
export const ipv6ClientsGuard: ChangeGuard = (state, change) =>
  faultsPerService(change, ({ held, spec }) => {
    if (held || !change.replacesCompose || !hostBody(state, state.self)?.ipv6) return null;
    const ports = ingressPortsOf(spec).map(
      ({ PublishedPort, Protocol = 'tcp' }) => `${PublishedPort}/${Protocol}`,
    );
    if (ports.length === 0) return null;
    return `IPv6 clients of ${hostName(state, state.self)} would get no answer at ${ports.join(', ')} any more, since ports that are published on every host are IPv4 only: to keep them, use \`mode: host\` or a domain`;
  });
