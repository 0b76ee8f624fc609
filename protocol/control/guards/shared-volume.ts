/** Refuses replicas that cannot share the one volume that they name (rule D9). */

import type { ServiceSpec } from '../../base/contract/spec.ts';
import { isBindPath } from '../../base/formats/folder.ts';
import { volumeSources } from '../../model/volumes/of-slot.ts';
import { decideSharing, needsSeveralHosts, wouldShareDatabase } from '../../model/volumes/sharing.ts';
import { type ChangeGuard, faultsPerService, specsAfterChange } from './change.ts';

export const OWN_VOLUMES_ADVICE =
  'for a new volume for each replica, put {{.Task.Slot}} in the `name` of the volume';

function whyNotShareable(spec: ServiceSpec, source: string): string | null {
  if (wouldShareDatabase(spec, source))
    return `its replicas would all write the database in ${source}, which damages it: run one replica, or ${OWN_VOLUMES_ADVICE}`;
  return needsSeveralHosts(spec)
    ? `its replicas share ${source}, so they must run on one host, but max_replicas_per_node forbids that: raise it, or ${OWN_VOLUMES_ADVICE}`
    : null;
}

export const sharedVolumeGuard: ChangeGuard = (state, change) => {
  const specs = specsAfterChange(state, change);
  return faultsPerService(change, ({ spec }) =>
    volumeSources(spec)
      .filter((source) => !isBindPath(source))
      .filter((source) => decideSharing(state, source, specs, change.facts?.volumes?.found))
      .map((source) => whyNotShareable(spec, source)),
  );
};
