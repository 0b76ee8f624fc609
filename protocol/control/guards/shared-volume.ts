/** Refuses replicas that cannot share the one volume or folder that they get (rule D9). */

import type { ServiceSpec } from '../../base/contract/spec.ts';
import { isBindPath } from '../../base/formats/folder.ts';
import { concurrencyOf, replicasOf } from '../../model/services/parts.ts';
import { borrowedMountsOf, ownMountsOf, type WrittenMount } from '../../model/volumes/borrowed.ts';
import { isDatabaseMount } from '../../model/volumes/database.ts';
import { volumeSources } from '../../model/volumes/of-slot.ts';
import { decideSharing, needsSeveralHosts, wouldShareDatabase } from '../../model/volumes/sharing.ts';
import { allowsOtherWriters } from '../../model/volumes/writers.ts';
import { type ChangeGuard, faultsPerService, specsAfterChange } from './change.ts';

export const OWN_VOLUMES_ADVICE =
  'for a new volume for each replica, put {{.Task.Slot}} in the `name` of the volume';

const NO_SERVERS_ADVICE = 'write `x-shoal: {allow_other_writers: true}` if they are not database servers';

function whyNotShareable(spec: ServiceSpec, source: string): string | null {
  if (wouldShareDatabase(spec, source))
    return `its replicas would all write the database in ${source}, which damages it: run one replica, ${NO_SERVERS_ADVICE}, or ${OWN_VOLUMES_ADVICE}`;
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

const mayWriteSideBySide = (spec: ServiceSpec): boolean =>
  Math.min(replicasOf(spec), concurrencyOf(spec)) > 1 &&
  spec.TaskTemplate.Placement?.MaxReplicas !== 1 &&
  !allowsOtherWriters(spec);

/** Finds replicas that would write one database in a folder, or through `volumes_from`. */
export const sharedDatabaseGuard: ChangeGuard = (state, change) => {
  const specs = specsAfterChange(state, change);
  const isChanged = (spec: ServiceSpec): boolean => change.services.some((step) => step.spec === spec);
  const isOneForAll = (spec: ServiceSpec, { owner, source }: WrittenMount): boolean =>
    (source !== '' && decideSharing(state, source, specs, change.facts?.volumes?.found)) ||
    (replicasOf(owner) > 0 && replicasOf(owner) < replicasOf(spec));
  // A change of the lender may be the cause, so the service need not be part of the change.
  const services = specs.filter(mayWriteSideBySide).map((spec) => ({ held: undefined, spec }));
  return faultsPerService({ ...change, services }, ({ spec }) => {
    const folders = ownMountsOf(state, spec).filter(({ source }) => isBindPath(source));
    return [...folders, ...borrowedMountsOf(state, spec, specs)]
      .filter((mount) => isChanged(spec) || isChanged(mount.owner))
      .filter((mount) => isDatabaseMount(mount.owner, mount.path) && isOneForAll(spec, mount))
      .map(({ owner, path, source }) => {
        const where = owner === spec ? source : `${path} of ${owner.Name}`;
        return `its replicas would all write the database in ${where}, which damages it: run one replica, or ${NO_SERVERS_ADVICE}`;
      });
  });
};
