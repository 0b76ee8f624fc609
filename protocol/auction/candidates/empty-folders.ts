/**
 * Keeps a task from reading an empty folder in place of the files that tasks have read on another host (rule
 * D25).
 */

import type { HostId } from '../../base/identity.ts';
import type { State } from '../../base/state.ts';
import { hostBody, presentHosts, sortedNames } from '../../membership/verdict/view.ts';
import { hostAttributes } from '../../model/services/constraints/describe.ts';
import { unmetConstraint } from '../../model/services/constraints/parse.ts';
import { isGlobal, type Service } from '../../model/services/read.ts';
import { readOnlyBindsOf } from '../../model/services/read-folders.ts';
import { sharedFoldersOf } from '../../model/services/shared-folders.ts';
import { servicesUsingVolume } from '../../model/volumes/of-slot.ts';
import { hostNeedsOf, mayBeCreatedByTask } from '../filters/feasible.ts';

/**
 * Lists the service's read-only folders that are empty on this host, with the hosts that have their files. A
 * global service means each host's own folder, and a folder that tasks write or that hosts share may be empty
 * by right.
 */
export function emptiedFoldersOn(
  state: State,
  host: HostId,
  service: Service,
): { path: string; holders: HostId[] }[] {
  const empty = hostBody(state, host)?.emptyFolders;
  if (!empty || isGlobal(service.spec)) return [];
  const read = readOnlyBindsOf(service.spec).map(({ Source }) => Source);
  const written = read.filter((path) => servicesUsingVolume(state, path).length > 0);
  const changing = [...written, ...sharedFoldersOf(service.spec)];
  return hostNeedsOf(service, [service])
    .requirements.filter((one) => empty.includes(one) && read.includes(one.slice('path:'.length)))
    .filter((one) => !mayBeCreatedByTask(one, changing))
    .flatMap((one) => {
      const holders = presentHosts(state).filter(
        (other) =>
          hostBody(state, other)?.readFolders?.includes(one) &&
          unmetConstraint(hostAttributes(state, other), service.constraints) === null,
      );
      return holders.length > 0 ? { path: one.slice('path:'.length), holders } : [];
    });
}

export function whyFolderEmptied(state: State, host: HostId, serviceId: string): string | null {
  const service = state.services.get(serviceId);
  const [first] = service ? emptiedFoldersOn(state, host, service) : [];
  if (!first) return null;
  return `its ${first.path} is empty, but has files on ${sortedNames(state, first.holders).join(', ')}`;
}
