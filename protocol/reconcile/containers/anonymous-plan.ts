/** Tells the engine which anonymous volumes a new container takes over (rule D18). */
import type { Work } from '../../auction/claims/work.ts';
import type { AnonymousPlan, AnonymousVolume } from '../../base/engine.ts';
import { OTHER_WRITERS_LABEL } from '../../base/formats/labels.ts';
import { claimId, slotIndex } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import {
  isGlobal,
  isJobModeOrOneOff,
  releaseOf,
  type Service,
  shortName,
} from '../../model/services/read.ts';
import { groupRow } from '../../model/services/rows.ts';
import { anonymousFor, RENEWAL_GROUP } from '../../model/volumes/anonymous.ts';
import { containersWithAnonymous, isFormer } from './record-anonymous.ts';

export function anonymousPlan(state: State, service: Service, { slot, generation }: Work): AnonymousPlan {
  // Each run of a job would leave a volume behind.
  const mayKeep = !isJobModeOrOneOff(service);
  const last = containersWithAnonymous(state, slot).find(({ claim }) => claim === claimId(slot, generation));
  const isRenewed = generation === service.generation && renewsAnonymous(state, service);
  const recorded = anonymousFor(state, slot, generation).filter(
    (one) => one.host === state.self && (!isRenewed || one.generation === generation),
  );
  const candidates: AnonymousVolume[] = [
    ...[...recorded.filter((one) => one.generation === generation), ...recorded].map(({ path, volume }) => ({
      path,
      volume,
      isKept: true,
    })),
    ...(last?.unnamed ?? []).filter(({ volume }) => !isFormer(state, volume)),
  ];
  const inherited = candidates.filter((one) => candidates.find(({ path }) => path === one.path) === one);
  const isFirst = mayKeep && !isRenewed && !state.table.unnamedBySlot.has(slot);
  return { inherited, mayKeep, ...(isFirst && composeOf(service, slotIndex(slot))) };
}

/** True if `up -V`, or a deploy after `compose rm`, has asked for the version that the service has now. Later releases and rollbacks hand volumes over as usual. */
function renewsAnonymous({ table }: State, service: Service): boolean {
  const asked = groupRow(table, service.id, RENEWAL_GROUP)?.body.value;
  return asked !== undefined && !service.back && asked === releaseOf({ ...service, next: undefined });
}

function composeOf(service: Service, index: string): Pick<AnonymousPlan, 'compose'> {
  if (service.stack === null) return {};
  const number = isGlobal(service.spec) ? '1' : index;
  const mayWait = service.spec.Labels?.[OTHER_WRITERS_LABEL] !== 'true';
  return { compose: { project: service.stack, service: shortName(service), number, mayWait } };
}
