/** Tells when a loss or a drain would stop most members of what may be a quorum (rule C46). */

import { quorumPeerServices } from '../../auction/candidates/anti-affinity.ts';
import { isDeployJob } from '../../auction/jobs/former-runs.ts';
import { servingClaim } from '../../auction/slots/slots.ts';
import type { HostId } from '../../base/identity.ts';
import type { Slot } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { isStopped } from '../../model/services/read.ts';

/** `stranded`: the slots that no other host would take over, so that a drain stops them too. */
export const quorumLossNotes = (
  today: State,
  lose: readonly HostId[],
  stranded: readonly Slot[] = [],
): string[] =>
  [...today.services.values()].flatMap((service) => {
    const alike = quorumPeerServices(today, service);
    if (alike.length === 0 || alike.some(({ name }) => name < service.name)) return [];
    const members = [service, ...alike];
    const slots = members.flatMap((one) => (isStopped(one) || isDeployJob(today, one) ? [] : one.slots));
    const serving = slots.flatMap((slot) => servingClaim(today, slot)?.row ?? []);
    const lost = serving.filter(({ id, origin }) => lose.includes(origin) || stranded.includes(id)).length;
    const down = slots.length - serving.length;
    if (slots.length < 3 || lost === 0 || 2 * (lost + down) <= slots.length) return [];
    const names = members.map(({ name }) => name).sort();
    const tasks = `${lost} of the ${slots.length} tasks of ${names.join(', ')}`;
    if (down > 0)
      return `${tasks} would stop, with ${down} already down: if they need a majority, bring the others back first`;
    return `${tasks} would stop at the same time: if they need a majority, keep them apart with constraints`;
  });
