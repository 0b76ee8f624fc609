/**
 * Removes a stack that has expired, deletes the volumes that it has created, and keeps the record of such
 * volumes up to date (rule A9).
 */

import { CONFIRM_ALL } from '../../../base/failures/consent.ts';
import { EXTERNAL_VOLUMES_LABEL } from '../../../base/formats/labels.ts';
import { slotService } from '../../../base/slot.ts';
import type { State } from '../../../base/state.ts';
import { type Hlc, hlcWall, type Millis } from '../../../base/time.ts';
import { sameValue } from '../../../base/wire/same.ts';
import { integer, object } from '../../../base/wire/shape.ts';
import { emitEvent } from '../../../membership/verdict/mesh-event.ts';
import { clampToPast } from '../../../membership/verdict/past.ts';
import { hostState, presentHosts } from '../../../membership/verdict/view.ts';
import { isOperator } from '../../../model/objects/readers.ts';
import { deleteObject, loadObject, loadObjects } from '../../../model/objects/store.ts';
import { stackGrantsType } from '../../../model/objects/types/stack-grants.ts';
import {
  MAX_CREATED_VOLUMES,
  type StackVolumesAndExpiry,
  stackVolumesAndExpiryType,
} from '../../../model/objects/types/stack-volumes.ts';
import { scheduleNow } from '../../../model/schedules/ticks.ts';
import { stackServices } from '../../../model/services/find.ts';
import type { Service } from '../../../model/services/read.ts';
import { beginCommandWrites } from '../../../model/services/write.ts';
import { recordedVolumes } from '../../../model/volumes/fresh.ts';
import { knownVolumeNames } from '../../../model/volumes/known.ts';
import {
  anonymousUseOf,
  replicaVolumeName,
  servicesUsingVolume,
  volumeSources,
} from '../../../model/volumes/of-slot.ts';
import type { DutySubject } from '../../../rows/records/duty.ts';
import { EXPIRY_NOTICE_MS } from '../../../views/problems/stack-expires.ts';
import { utcMinuteText } from '../../../views/queries/domains.ts';
import { storeCreatedVolumes } from '../../commands/deploy/expiry.ts';
import { refuseStackRemoval, removeStack } from '../../commands/services/remove.ts';
import { ownStackGrants, withCurrentAccessRules } from '../../users/grants.ts';
import { storeGrants } from '../../users/record-grants.ts';
import type { Duty } from '../duty.ts';

const EVERY_MS = 5_000;
/** Time for the rows of a deploy, and of a host that has come back, which may have renewed the stack. */
const CATCH_UP_MS = 30_000;

type Recorded = DutySubject & StackVolumesAndExpiry & { stamp: Hlc };
/** `of`: the time of expiry that was announced; `since`: when that happened */
const shape = object({ of: integer(), since: integer() });

/**
 * Drops the volumes that are gone, are `external` by now, or that another stack has adopted. Adds the
 * anonymous volumes of a stack that expires.
 */
function trueVolumes(state: State, { name: stack, volumes, expiry }: Recorded): string[] {
  const ids = expiry ? stackServices(state, stack).map(({ id }) => id) : [];
  const isOfTask = (name: string): boolean =>
    ids.includes(slotService(anonymousUseOf(state, name)?.slot ?? ''));
  return [...new Set([...volumes, ...knownVolumeNames(state).filter(isOfTask)])]
    .filter((source) => {
      const recorded = recordedVolumes(state, source);
      const users = [
        ...[replicaVolumeName(source, 1), ...recorded].flatMap((name) => servicesUsingVolume(state, name)),
        ...[...state.services.values()].filter(
          ({ next }) => next?.spec && volumeSources(next.spec).includes(source),
        ),
      ];
      const isOwn = (one: Service) =>
        one.stack === stack && !one.spec.Labels?.[EXTERNAL_VOLUMES_LABEL]?.split(',').includes(source);
      return recorded.length + users.length > 0 && users.every(isOwn);
    })
    .slice(0, MAX_CREATED_VOLUMES);
}

export const stackExpiryDuty: Duty<
  Recorded,
  ReturnType<typeof shape>,
  string[],
  null,
  { at?: Millis; wholeSince?: Millis | undefined }
> = {
  type: 'expiry',
  shape,
  timeoutMs: 600_000,
  longestPauseMs: 600_000,
  subjects: (state) =>
    loadObjects(state, stackVolumesAndExpiryType).flatMap(({ name, id, stamp, value }) =>
      value ? { name, id, stamp, ...value } : [],
    ),
  changesServices: true,
  newNotes: () => ({}),
  look(state, { subject, memory, notes }) {
    const isWhole = presentHosts(state).every(
      (host) => !isOperator(state, host) || hostState(state, host) === 'alive',
    );
    notes.wholeSince = isWhole ? (notes.wholeSince ?? state.now) : undefined;
    if (state.now - (notes.at ?? -EVERY_MS) < EVERY_MS || state.commands.readOnly !== null) return null;
    notes.at = state.now;
    const { name: stack } = subject;
    const [volumes, now] = [trueVolumes(state, subject), scheduleNow(state)];
    const isThere = [...state.services.values()].some((one) => one.stack === stack);
    const isSettled =
      Math.min(
        state.now - (notes.wholeSince ?? state.now),
        now - clampToPast(state, hlcWall(subject.stamp), now),
      ) >= CATCH_UP_MS;
    const due = isThere || volumes.length > 0 ? subject.expiry : null;
    if (isSettled && !sameValue([volumes, due], [subject.volumes, subject.expiry])) {
      beginCommandWrites(state);
      storeCreatedVolumes(state, stack, { volumes, expiry: due });
      return null;
    }
    if (!due || now < due.at - EXPIRY_NOTICE_MS) return null;
    if (memory?.of !== due.at) {
      const cause = `on ${utcMinuteText(Math.max(due.at, now + Math.min(EXPIRY_NOTICE_MS, due.forMs)))}`;
      emitEvent(state, { kind: 'stack.expiring', detail: stack, host: null, cause });
      return { memory: { of: due.at, since: now } };
    }
    // The notice period always runs in full, even if all hosts were off when the notice was due.
    if (now < Math.max(due.at, memory.since + Math.min(EXPIRY_NOTICE_MS, due.forMs)) || !isSettled)
      return null;
    if (!isThere) return { action: volumes.flatMap((source) => recordedVolumes(state, source)) };
    beginCommandWrites(state);
    removeUnasked(state, stack);
    if (loadObject(state, stackGrantsType, stack)?.grants.length === 0)
      deleteObject(state, stackGrantsType, stack);
    emitEvent(state, { kind: 'stack.expired', detail: stack, host: null });
    return null;
  },
};

/** Nobody can consent to open a private path, so the stack's grants stay and keep it closed (rule E17). */
function removeUnasked(state: State, stack: string): void {
  if (refuseStackRemoval(state, stack)?.kind === 'unconfirmed')
    storeGrants(state, stack, withCurrentAccessRules(state, stack, ownStackGrants(state, stack)));
  state.out.confirm = CONFIRM_ALL;
  removeStack(state, stack);
}
