/** Asks before a new host opens the port of a service with data, since it may lack the others' firewall. */

import type { Finding } from '../../base/contract/findings.ts';
import { question } from '../../base/failures/consent.ts';
import type { State } from '../../base/state.ts';
import { shortList } from '../../base/text/few-of.ts';
import { hostAttributes } from '../../model/services/constraints/describe.ts';
import { ingressPortsOf } from '../../model/services/parts.ts';
import { isPortConfined, portKey } from '../../model/services/published.ts';
import { hasVolumes } from '../../model/volumes/of-slot.ts';
import { meetsOwnConstraints } from '../../network/overlay/port-hosts.ts';

export function newHostQuestions(state: State): Finding[] {
  // The new host is taken to have this host's platform and no label. It may join any site.
  const { os, arch } = hostAttributes(state, state.self);
  const host = { ...hostAttributes(state, ''), os, arch };
  return [...state.services.values()].filter(hasVolumes).flatMap(({ name, spec }) => {
    const ports = ingressPortsOf(spec).filter(
      (port) => !isPortConfined(spec, port) || meetsOwnConstraints(host, spec),
    );
    const text = `a new host can open port ${shortList(ports.map(portKey))} of ${name}, which has data: set up its firewall first, or limit the service by constraints`;
    return ports.length > 0 ? question('port-hosts', { type: 'service', name }, text) : [];
  });
}
