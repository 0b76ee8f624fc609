/** Finds a file that takes a working service back to a volume or folder that it has left (rule D20). */

import type { ServiceSpec } from '../../base/contract/spec.ts';
import type { State } from '../../base/state.ts';
import { hasJobMode, type Service } from '../../model/services/read.ts';
import { serviceVersions } from '../../model/services/releases/numbers.ts';
import { withSetup } from '../../model/services/releases/setup.ts';
import { volumeExists } from '../../model/volumes/home.ts';
import { allSourcesOf, multiHostSourcesOf, replicaVolumeName } from '../../model/volumes/of-slot.ts';
import { removedFolders, writableMountsOf } from '../../model/volumes/removed-folders.ts';
import { activeClaims } from '../../network/domains/served.ts';
import { isServiceFailing } from '../../views/queries/failing.ts';
import {
  halfSwitchOf,
  hasWriters,
  sourcesGainedBy,
  sourcesHiddenBy,
} from '../../views/queries/fallback-data.ts';
import { isJobOrHasEnded } from '../../views/queries/runs-once.ts';
import { type Change, type ChangeGuard, faultsPerService } from './change.ts';
import { renamedFrom } from './other-folder.ts';
import { stepsBeforeReturn } from './return-steps.ts';

export const leftCopyGuard: ChangeGuard = (state, change) => {
  if (change.origin !== 'file' || change.isConfirmed) return [];
  return faultsPerService(change, ({ held, spec }) =>
    (held ? [held] : renamedFrom(state, change, spec)).flatMap((one) =>
      leftCopyFaults(state, change, one, spec),
    ),
  );
};

/** Lists what earlier versions of the service wrote, and the services that it has replaced. */
const earlierMounts = (state: State, { id, name, spec }: Service) => [
  ...serviceVersions(state, id).flatMap((version) => writableMountsOf(withSetup(spec, version))),
  ...removedFolders(state).filter(({ service }) => service === name),
];

/** The previous file must stay a way out, unless a working version or only some replicas use that volume. */
function isFailingOn(state: State, service: Service, source: string): boolean {
  const { spec, fallback } = service;
  const worksThere = fallback !== undefined && allSourcesOf(withSetup(spec, fallback)).includes(source);
  return !worksThere && !halfSwitchOf(state, service) && isServiceFailing(state, service);
}

/** One replica may have ended while the others still write. */
const writesNoMore = (state: State, service: Service): boolean =>
  isJobOrHasEnded(state, service, []) &&
  (hasJobMode(service.spec) || activeClaims(state, service).length === 0);

function leftCopyFaults(state: State, change: Change, service: Service, spec: ServiceSpec): string[] {
  const hidden = sourcesHiddenBy(state, service, spec);
  if (hidden.length === 0 || !hasWriters(service) || writesNoMore(state, service)) return [];
  const gained = sourcesGainedBy(state, service, spec);
  const earlier = earlierMounts(state, service);
  return writableMountsOf(spec).flatMap(({ path, target }) => {
    const live = writableMountsOf(service.spec).find((one) => one.target === target)?.path ?? '';
    const isLeft = gained.includes(path) && earlier.some((one) => one.path === path && one.target === target);
    const exists = volumeExists(state, replicaVolumeName(path, 1)) || multiHostSourcesOf(spec).includes(path);
    if (!isLeft || !hidden.includes(live) || !exists) return [];
    if (isFailingOn(state, service, live)) return [];
    const steps = stepsBeforeReturn(state, change, { held: service, spec, copies: [path] });
    return `${target} would go back to ${path}, which lacks the later writes to ${live}: keep ${live} mounted; or ${steps}, then deploy again; or pass --yes to go on without those writes`;
  });
}
