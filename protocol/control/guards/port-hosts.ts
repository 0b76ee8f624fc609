/** Finds published ports that a change would close on some hosts, or open on more (rule E1). */

import type { PortConfig } from '../../base/contract/spec.ts';
import type { HostId } from '../../base/identity.ts';
import type { State } from '../../base/state.ts';
import { shortList } from '../../base/text/few-of.ts';
import { sortedNames } from '../../membership/verdict/view.ts';
import { ingressPortsOf } from '../../model/services/parts.ts';
import { isPortConfined, portKey } from '../../model/services/published.ts';
import type { Service } from '../../model/services/read.ts';
import { hostOpensPort, hostsOpeningPort, publishesPort } from '../../network/overlay/port-hosts.ts';
import { type Change, type ChangeGuard, faultsPerService } from './change.ts';

/** Returns the ports and hosts as words, once for all ports that have the same hosts. */
function byHosts(state: State, ports: readonly PortConfig[], hostsOf: (port: PortConfig) => HostId[]) {
  const groups = Map.groupBy(ports, (port) => shortList(sortedNames(state, hostsOf(port))));
  return [...groups].flatMap(([hosts, same]) =>
    hosts ? { hosts, ports: shortList(same.map(portKey)) } : [],
  );
}

/** A renamed service takes the port from its predecessor. */
const ownerOf = (
  { removed = [] }: Change,
  held: Service | undefined,
  port: PortConfig,
): Service | undefined => [held ?? [], removed].flat().find((one) => publishesPort(one.spec, port));

export const closingPortGuard: ChangeGuard = (state, change) =>
  faultsPerService(change, ({ held, spec }) => {
    const before = (port: PortConfig): HostId[] => {
      const owner = ownerOf(change, held, port);
      if (owner) return hostsOpeningPort(state, owner.spec, port);
      // A stack takes the port from the Compose project here.
      return change.replacesCompose ? [state.self] : [];
    };
    const confined = ingressPortsOf(spec).filter((port) => isPortConfined(spec, port));
    const closing = (port: PortConfig) =>
      before(port).filter((host) => !hostOpensPort(state, host, spec, port));
    return byHosts(state, confined, closing).map(
      ({ hosts, ports }) =>
        `port ${ports} would close on ${hosts}, where its constraints or site don't let it run: to keep it open on every host, give the port \`mode: ingress\``,
    );
  });

/** A file that changes constraints names the new hosts itself, but a restore brings back old ones unseen. */
export const reopenedPortGuard: ChangeGuard = (state, change) =>
  faultsPerService(change, ({ held, spec }) => {
    const wide = ingressPortsOf(spec).filter(
      (port) => change.origin === 'restore' || !isPortConfined(spec, port),
    );
    const opening = (port: PortConfig): HostId[] => {
      const owner = ownerOf(change, held, port);
      if (!owner) return [];
      return hostsOpeningPort(state, spec, port).filter(
        (host) => !hostOpensPort(state, host, owner.spec, port),
      );
    };
    const advice = change.origin === 'file' ? ': to keep it closed there, remove its `mode: ingress`' : '';
    return byHosts(state, wide, opening).map(
      ({ hosts, ports }) => `port ${ports} would open on ${hosts}${advice}`,
    );
  });
