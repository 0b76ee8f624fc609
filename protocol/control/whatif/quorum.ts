/** Tells when the lost hosts have most members of what may be a quorum (rule C46). */

import { alikeServices } from '../../auction/candidates/anti-affinity.ts';
import { publishedClaim } from '../../auction/slots/slots.ts';
import type { HostId } from '../../base/identity.ts';
import type { State } from '../../base/state.ts';

export const quorumNotes = (today: State, lose: readonly HostId[]): string[] =>
  [...today.services.values()].flatMap((service) => {
    const alike = alikeServices(today, service);
    if (alike.length === 0 || alike.some(({ name }) => name < service.name)) return [];
    const members = [service, ...alike];
    const hosts = members.flatMap(({ slots }) =>
      slots.flatMap((slot) => publishedClaim(today, slot)?.row.origin ?? []),
    );
    const lost = hosts.filter((host) => lose.includes(host)).length;
    if (hosts.length < 3 || 2 * lost <= hosts.length) return [];
    const names = members.map(({ name }) => name).sort();
    return `${lost} of the ${hosts.length} tasks of ${names.join(', ')} would stop at the same time: if they need a majority, keep them apart with constraints`;
  });
