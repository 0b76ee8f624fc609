/** Tells the engine which anonymous volumes a new container takes over (rule D18). */
import type { ClaimWork } from '../../auction/claims/work.ts';
import type { AnonymousVolumePlan, AnonymousVolume } from '../../base/engine.ts';
import { OTHER_WRITERS_LABEL } from '../../base/formats/labels.ts';
import { claimId, slotIndex } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import {
  isGlobal,
  isJobModeOrOneOff,
  latestReleaseId,
  type Service,
  shortName,
} from '../../model/services/read.ts';
import { fieldGroupRow } from '../../model/services/rows.ts';
import { inheritedVolumes, RENEW_ANONYMOUS_GROUP } from '../../model/volumes/anonymous.ts';
import { anonymousVolumeUsers, isRetiredVolume } from './record-anonymous.ts';

export function planAnonymousVolumes(state: State, service: Service, { slot, generation }: ClaimWork): AnonymousVolumePlan {
  // Each run of a job would leave a volume behind.
  const mayKeep = !isJobModeOrOneOff(service);
  const last = anonymousVolumeUsers(state, slot).find(({ claim }) => claim === claimId(slot, generation));
  const isRenewed = generation === service.generation && renewsAnonymous(state, service);
  const recorded = inheritedVolumes(state, slot, generation).filter(
    (one) => one.host === state.self && (!isRenewed || one.generation === generation),
  );
  const candidates: AnonymousVolume[] = [
    ...[...recorded.filter((one) => one.generation === generation), ...recorded].map(({ path, volume }) => ({
      path,
      volume,
      isKept: true,
    })),
    ...(last?.unnamed ?? []).filter(({ volume }) => !isRetiredVolume(state, volume)),
  ];
  const inherited = candidates.filter((one) => candidates.find(({ path }) => path === one.path) === one);
  const isFirst = mayKeep && !isRenewed && !state.table.unnamedBySlot.has(slot);
  return { inherited, mayKeep, ...(isFirst && composeOf(service, slotIndex(slot))) };
}

/** True if `up -V`, or a deploy after `compose rm`, has asked for the version that the service has now. Later releases and rollbacks hand volumes over as usual. */
function renewsAnonymous({ table }: State, service: Service): boolean {
  const asked = fieldGroupRow(table, service.id, RENEW_ANONYMOUS_GROUP)?.body.value;
  return asked !== undefined && !service.back && asked === latestReleaseId({ ...service, next: undefined });
}

function composeOf(service: Service, index: string): Pick<AnonymousVolumePlan, 'compose'> {
  if (service.stack === null) return {};
  const number = isGlobal(service.spec) ? '1' : index;
  const mayWait = service.spec.Labels?.[OTHER_WRITERS_LABEL] !== 'true';
  return { compose: { project: service.stack, service: shortName(service), number, mayWait } };
}
