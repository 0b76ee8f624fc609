/** Says when a deployed stack will not run at the site that it names (rules C61, C62). */

import { configuredSite, hostsAtSite, stackVolumeSites } from '../../auction/placement/stack-site.ts';
import { strayReplicas } from '../../auction/placement/strays.ts';
import { taskName } from '../../auction/slots/task-name.ts';
import type { State } from '../../base/state.ts';
import { shortList } from '../../base/text/few-of.ts';
import { hasSites } from '../../membership/verdict/sites.ts';
import { availabilityOf, hostName, liveHosts } from '../../membership/verdict/view.ts';
import type { Service } from '../../model/services/read.ts';
import { hasVolumes } from '../../model/volumes/of-slot.ts';
import { moveCommandsToSite } from '../../views/risks/split-stack.ts';
import { type StepWithResult, serviceAfterStep } from './note.ts';

const MAX_NAMED = 3;

export function wrongSiteNotes(state: State, step: StepWithResult): string[] {
  const service = hasSites(state) && serviceAfterStep(state, step);
  const note = service && noteOf(state, service);
  return note ? [note] : [];
}

function noteOf(state: State, service: Service): string | null {
  const site = configuredSite(state, service);
  if (site === null) return null;
  const away = stackVolumeSites(state, service).filter((one) => one.site !== site);
  if (away.length > 0) {
    const places = new Set(away.map(({ volume, host }) => `${volume} on ${hostName(state, host)}`));
    const moves = moveCommandsToSite(state, away, site);
    const advice = moves.length > 0 ? `: move it with \`${moves.join(' && ')}\`` : '';
    return `tasks stay with their data, which is not at site ${site} (${shortList([...places].sort(), MAX_NAMED)})${advice}`;
  }
  const isOpen = hostsAtSite(state, site).some(
    (host) => liveHosts(state).includes(host) && availabilityOf(state, host) === 'active',
  );
  if (!isOpen)
    return `no host at site ${site} is available: services with volumes wait for it, and the others run elsewhere meanwhile`;
  const tied = strayReplicas(state, service, site).find(({ stays }) => stays !== null);
  if (!tied || hasVolumes(service)) return null;
  return `${taskName(state, tied.claim.row.id)} does not move from ${hostName(state, tied.claim.row.origin)} to site ${site}: ${tied.stays}`;
}
