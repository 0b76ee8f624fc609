/** Removes a stack that has expired, deletes the volumes that it has created, and keeps the record of such volumes true (rule A9). */

import { storeStackVolumes } from '../../commands/expiry.ts';
import { removeStack } from '../../commands/remove.ts';
import { recordedVolumes } from '../../data/volumes/fresh.ts';
import { namesOfVolumes } from '../../data/volumes/known.ts';
import { nameOfReplica, sourcesOf, unnamedUseOf, usersOf } from '../../data/volumes/of-slot.ts';
import { happened } from '../../events.ts';
import { hostState, presentHosts } from '../../membership/view.ts';
import { isOperator } from '../../objects/readers.ts';
import { list } from '../../objects/store.ts';
import { MAX_VOLUMES, type StackVolumes, stackVolumes } from '../../objects/types/stack-volumes.ts';
import { minuteText } from '../../queries/domains.ts';
import { membersOf } from '../../queries/stacks.ts';
import type { Subject } from '../../records/duty.ts';
import { jobTime } from '../../schedules/ticks.ts';
import type { Service } from '../../services/read.ts';
import { beginCommand } from '../../services/write.ts';
import { EXTERNAL_LABEL } from '../../shared/labels.ts';
import { slotService } from '../../slot.ts';
import type { State } from '../../state.ts';
import { type Hlc, hlcWall, type Millis } from '../../time.ts';
import { NOTICE_MS } from '../../troubles/stack-expires.ts';
import { sameValue } from '../../wire/same.ts';
import { integer, object } from '../../wire/shape.ts';
import type { Duty } from '../duty.ts';

const EVERY_MS = 5_000;
/** Time for the rows of a deploy, and of a host that has come back, which may have renewed the stack. */
const CATCH_UP_MS = 30_000;

type Recorded = Subject & StackVolumes & { stamp: Hlc };
/** `of`: the time of expiry that was announced; `since`: when that happened */
const shape = object({ of: integer(), since: integer() });

/** Drops the volumes that are gone, are `external` by now, or that another stack has adopted. Adds the volumes without a name of a stack that expires. */
function trueVolumes(state: State, { name: stack, volumes, expiry }: Recorded): string[] {
  const ids = expiry ? membersOf(state, stack).map(({ id }) => id) : [];
  const isOfTask = (name: string): boolean =>
    ids.includes(slotService(unnamedUseOf(state, name)?.slot ?? ''));
  return [...new Set([...volumes, ...namesOfVolumes(state).filter(isOfTask)])]
    .filter((source) => {
      const recorded = recordedVolumes(state, source);
      const users = [
        ...[nameOfReplica(source, 1), ...recorded].flatMap((name) => usersOf(state, name)),
        ...[...state.services.values()].filter(
          ({ next }) => next?.spec && sourcesOf(next.spec).includes(source),
        ),
      ];
      const isOwn = (one: Service) =>
        one.stack === stack && !one.spec.Labels?.[EXTERNAL_LABEL]?.split(',').includes(source);
      return recorded.length + users.length > 0 && users.every(isOwn);
    })
    .slice(0, MAX_VOLUMES);
}

export const expiry: Duty<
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
    list(state, stackVolumes).flatMap(({ name, id, stamp, value }) =>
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
    const [volumes, now] = [trueVolumes(state, subject), jobTime(state)];
    const isThere = [...state.services.values()].some((one) => one.stack === stack);
    const isSettled =
      Math.min(state.now - (notes.wholeSince ?? state.now), now - hlcWall(subject.stamp)) >= CATCH_UP_MS;
    const due = isThere || volumes.length > 0 ? subject.expiry : null;
    if (isSettled && !sameValue([volumes, due], [subject.volumes, subject.expiry])) {
      beginCommand(state);
      storeStackVolumes(state, stack, { volumes, expiry: due });
      return null;
    }
    if (!due || now < due.at - NOTICE_MS) return null;
    if (memory?.of !== due.at) {
      const cause = `on ${minuteText(Math.max(due.at, now + Math.min(NOTICE_MS, due.forMs)))}`;
      happened(state, { kind: 'stack.expiring', detail: stack, host: null, cause });
      return { memory: { of: due.at, since: now } };
    }
    // The notice runs its whole time, even if all hosts were off when it was due.
    if (now < Math.max(due.at, memory.since + Math.min(NOTICE_MS, due.forMs)) || !isSettled) return null;
    if (!isThere) return { action: volumes.flatMap((source) => recordedVolumes(state, source)) };
    beginCommand(state);
    removeStack(state, stack);
    happened(state, { kind: 'stack.expired', detail: stack, host: null });
    return null;
  },
};
