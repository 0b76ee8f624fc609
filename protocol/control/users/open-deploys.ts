/** An undo needs no right, so a deployer must gain nothing by making a deploy fail (rule A7). */

import type { Failure } from '../../base/contract/errors.ts';
import type { User } from '../../base/contract/rights.ts';
import type { State } from '../../base/state.ts';
import type { Service } from '../../model/services/read.ts';
import type { Release } from '../../model/services/releases/record.ts';
import { isOpen } from '../../model/services/releases/record.ts';
import { specOfVersion } from '../../model/services/releases/setup.ts';
import { wayBack } from '../../model/services/releases/way-back.ts';
import { rootEquivalentSettings, userRefusal, whyAdminOnly } from './host-access.ts';

const openReleases = ({ releases }: Service): Release[] => releases.filter(isOpen);

/** Says what only an admin may have, if an undo of this release would bring it back. */
function whyBarredWayBack(state: State, user: User, service: Service, release: Release): string | undefined {
  const back = wayBack(service.releases, release);
  const [what] = back ? rootEquivalentSettings(state, user, specOfVersion(service.spec, back)) : [];
  return what && `would return to a version with ${what} if its update fails`;
}

/** Refuses a release whose way back only an admin may have. `service` is read after the command. */
export function refuseWayBack(state: State, user: User, service: Service): Failure | null {
  const latest = openReleases(service).at(-1);
  const why = latest && whyBarredWayBack(state, user, service, latest);
  return why ? userRefusal(user, `change ${service.name}, since it ${why}`) : null;
}

/** A command takes over, or fails, the open deploys of its services, and all that those have taken over. */
export function refuseTakeover(state: State, user: User, touched: readonly Service[]): Failure | null {
  const ids = new Set(touched.flatMap(openReleases).map(({ id }) => id));
  for (const id of ids)
    for (const service of state.services.values()) {
      const release = service.releases.find((one) => one.id === id);
      if (!release) continue;
      for (const other of openReleases(service)) ids.add(other.id);
      // The undo of a repeat changes nothing.
      if (release.isRepeat && !release.ends) continue;
      const why = whyAdminOnly(state, user, service) ?? whyBarredWayBack(state, user, service, release);
      if (why)
        return userRefusal(
          user,
          `take over the deploy that is changing ${service.name}, since that service ${why}`,
          'repeat this command when that deploy has ended',
        );
    }
  return null;
}
