/** Tells whether a new version may fail only because its migration has yet to run (rule C57). */

import { desiredSlots } from '../../auction/slots/slots.ts';
import type { ServiceSpec } from '../../base/contract/spec.ts';
import type { ObservedContainer } from '../../base/engine.ts';
import { digestOf } from '../../base/formats/image-name.ts';
import { BUILT_IMAGE_ID_LABEL } from '../../base/formats/labels.ts';
import type { State } from '../../base/state.ts';
import { hlcOfStamp } from '../../base/time.ts';
import { sameValue } from '../../base/wire/same.ts';
import { fileUses } from '../../model/files/uses.ts';
import { formerVersions, lastWorkingVersion, withSetup } from '../../model/services/history.ts';
import { checkedMountsOf } from '../../model/services/options/mounts.ts';
import { type Service, serviceIdOf } from '../../model/services/read.ts';
import { entriesOf } from '../../rows/records/table.ts';

function codeOf(spec: ServiceSpec) {
  const { Image, Labels } = spec.TaskTemplate.ContainerSpec;
  const files = fileUses(spec).flatMap(({ kind, id }) => (kind === 'config' ? id : []));
  return {
    image: Labels?.[BUILT_IMAGE_ID_LABEL] ?? Image,
    isPinned: Boolean(Labels?.[BUILT_IMAGE_ID_LABEL] ?? digestOf(Image)),
    files,
  };
}

/** A bind mount may hold new code, and so may an image that is known only by its tag. */
function hasSameCode(
  state: State,
  service: Service,
  { image }: ObservedContainer,
  wasRejected: boolean,
): boolean {
  if (checkedMountsOf(service.spec.TaskTemplate).some(({ Type }) => Type === 'bind')) return false;
  const code = codeOf(service.spec);
  const working = lastWorkingVersion(formerVersions(state.table, service.id));
  if (!working || !sameValue(codeOf(withSetup(service.spec, working)), code)) return false;
  if (code.isPinned) return true;
  const ids = desiredSlots(state, service)
    .flatMap((slot) => entriesOf(state.table, 'claim', slot))
    .filter(({ row, body }) => working.generations.includes(row.group) && body.containerId !== null)
    .map(({ body }) => body.imageId);
  // After a reboot no claim may name the old image, and the earlier verdict stands.
  return ids.length === 0 ? wasRejected : ids.includes(image?.id);
}

/** A repeated deploy does not run its job again, so a job with the same code counts too. */
function hasMigrated(state: State, service: Service): boolean {
  const code = codeOf(service.spec);
  return service.dependsOn.some(({ service: name, condition }) => {
    const job = state.services.get(serviceIdOf(state.table, name) ?? '');
    if (!job || job.schedule || condition !== 'service_completed_successfully') return false;
    const isOfRelease =
      hlcOfStamp(job.generation) >= hlcOfStamp(service.generation) ||
      (code.isPinned && sameValue(codeOf(job.spec), code));
    return isOfRelease && state.order.statuses.get(name)?.[condition];
  });
}

export const mayFailUntilMigrated = (
  state: State,
  service: Service,
  container: ObservedContainer,
  wasRejected: boolean,
): boolean => !hasSameCode(state, service, container, wasRejected) && !hasMigrated(state, service);
