/** Records where removed services have their data, and which jobs have filled it (rule D20). */

import { hostsMounting } from '../../../auction/slots/task-hosts.ts';
import { imageRepository } from '../../../base/formats/image-name.ts';
import type { State } from '../../../base/state.ts';
import type { RemovedFolder } from '../../../model/objects/types/removed-folders.ts';
import { isAbsent } from '../../../model/services/deferred.ts';
import { specImage } from '../../../model/services/image.ts';
import { serviceTagOf } from '../../../model/services/newer-image.ts';
import { isOneOff, type Service } from '../../../model/services/read.ts';
import { rememberRemovedFolders, writtenMountsOf } from '../../../model/volumes/removed-folders.ts';
import { versionsInUse } from '../../../views/queries/fallback-data.ts';
import { chosenDigest } from '../../../views/queries/moved-tags.ts';
import { type Change, specsAfterChange } from '../../guards/change.ts';
import { prepareRemovedJobs } from './former-jobs.ts';

/** Call this before the change is written, and the function that it returns afterwards. */
export function prepareRemovedFolders(state: State, change: Change): () => void {
  const folders = (change.removed ?? [])
    // The service that runs in the place of a stopped one has the present data.
    .filter((service) => !isAbsent(service))
    .flatMap((service) => versionsInUse(state, service))
    .flatMap((version) => writtenFolders(state, version));
  const created = change.services.filter(({ held }) => !held).map(({ spec }) => spec);
  const remaining = specsAfterChange(state, change);
  const rememberJobs = prepareRemovedJobs(state, change);
  return () => {
    rememberRemovedFolders(state, folders, created, remaining);
    rememberJobs();
  };
}

function writtenFolders(state: State, service: Service): RemovedFolder[] {
  const { spec, stack } = service;
  if (isOneOff(service)) return [];
  const program = imageRepository(specImage(spec));
  const digest = chosenDigest(state, service);
  const image = digest ? `${serviceTagOf(service)}@${digest}` : undefined;
  return writtenMountsOf(spec).map(({ path, target }) => {
    const [host = null, ...others] = hostsMounting(state, path);
    return {
      path,
      stack,
      service: spec.Name,
      program,
      image,
      target,
      host: others.length === 0 ? host : null,
    };
  });
}
