/**
 * Gives plain containers on attachable networks their names, and lists the names that they may ask for
 * (rule A4).
 */

import type { State } from '../../base/state.ts';
import { hostName } from '../../membership/verdict/view.ts';
import { type GuestContainer, guestsOf } from '../overlay/guests.ts';
import { hostAddressInDns } from './host-address.ts';
import { serviceDnsNames } from './owners.ts';
import { taskNamesOf } from './task-names.ts';
import type { ZoneService } from './zone-view.ts';

/** Null: no guest has this id. */
export function guestZoneService(state: State, id: string): ZoneService | null {
  const guest = guestsOf(state).get(id);
  if (!guest) return null;
  const { host, address, networks, resolvers, names } = guest;
  const [name = id.replaceAll('.', '-'), ...aliases] = names;
  const place = {
    host,
    hostName: hostName(state, host),
    hostAddress: hostAddressInDns(state, host),
  };
  return {
    id,
    name,
    fullName: name,
    networks,
    aliases,
    ...(host === state.self && resolvers.length > 0 && { resolvers }),
    tasks: [{ slot: '1', ...place, containerAddress: address, flat: true, ports: [], suspect: false }],
  };
}

/**
 * Lists the names of services, tasks and guests on the networks of a guest, with and without the mesh's
 * domain.
 */
export function namesVisibleToGuest({ zone, config }: State, { networks }: GuestContainer): string[] {
  const names = [...zone.services].flatMap(([id, service]) => {
    if (!service?.networks?.some((name) => networks.includes(name))) return [];
    const ofService = serviceDnsNames({ id, service, owners: new Map() }).map(([name]) => name);
    return [...ofService, ...taskNamesOf(service)];
  });
  return [...new Set(names.flatMap((name) => [name, `${name}.${config.domain}`]))].sort();
}
