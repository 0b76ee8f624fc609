/** A host has returned with writes to a copy that its task has left meanwhile (rules D5, D19). */

import type { Fix } from '../../base/contract/problems.ts';
import type { HostId } from '../../base/identity.ts';
import { slotService } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { shoalCommand } from '../../base/text/shell-word.ts';
import { fixWithoutCommand } from '../../base/words/fixes.ts';
import { formatUtc } from '../../base/words/volume-info.ts';
import { hostArgument, hostName } from '../../membership/verdict/view.ts';
import { type AbandonedWrites, volumesLeftWith, wasLeftByTask } from '../../model/volumes/abandoned.ts';
import { type AnonymousVolumeRecord, anonymousVolumesOf } from '../../model/volumes/anonymous.ts';
import { keepsAnonymousPath } from '../../model/volumes/anonymous-data.ts';
import { oldestFailoverDataAt, openStackFailovers } from '../../model/volumes/failovers.ts';
import { anonymousUseOf, volumeLabel } from '../../model/volumes/of-slot.ts';
import type { AnonymousVolumeUse } from '../../rows/records/copy.ts';
import { failedOverProblem, revertFix } from './failed-over.ts';
import type { ProblemCheck } from './finding.ts';

/** The volumes of a stack go back together, so the undo of its failover comes before a switch of one. */
const undoFixes = (state: State, { volume, host }: AbandonedWrites): Fix[] =>
  openStackFailovers(state)
    .filter(({ takeovers }) => takeovers.some(({ fromId }) => fromId === host))
    .filter(({ stack, takeovers }) =>
      volumesLeftWith(state, stack, host, oldestFailoverDataAt(takeovers) ?? state.wall).includes(volume),
    )
    .flatMap((one) => failedOverProblem(state, one)?.fixes ?? [])
    .filter(({ request }) => request?.body?.['action'] === 'undo');

const saveCommand = (state: State, volume: string, host: HostId): string =>
  shoalCommand('volume', 'backup', volume, '--host', hostArgument(state, host));

/** Finds the volume that the task has now in place of this one. */
const successorOf = (state: State, { slot, path }: AnonymousVolumeUse): AnonymousVolumeRecord | undefined =>
  anonymousVolumesOf(state, slot).findLast((one) => one.path === path && !one.isFormer);

function copyBackFix(state: State, keptIn: string, host: HostId, into: string): Fix {
  const { does, loses } = revertFix(keptIn, hostName(state, host));
  const command = `${saveCommand(state, keptIn, host)} | ${shoalCommand('volume', 'restore', into)}`;
  return { command, does, loses };
}

function wayBack(state: State, writes: AbandonedWrites): Fix[] {
  const { volume, host, keptIn } = writes;
  const revert = revertFix(keptIn, hostName(state, host));
  const use = anonymousUseOf(state, volume);
  if (use && wasLeftByTask(state, volume)) {
    const present = successorOf(state, use);
    return present ? [copyBackFix(state, keptIn, host, present.volume)] : [];
  }
  if (keptIn !== volume) return [revert];
  const command = shoalCommand('volume', 'use', volume, hostArgument(state, host));
  const request = { route: 'POST /volumes/:volume/use', params: { volume }, body: { host } } as const;
  return [undoFixes(state, writes)[0] ?? { ...revert, command, request }];
}

export const lostWritesProblem: ProblemCheck<AbandonedWrites> = (state, writes) => {
  const { volume, host, at, wroteUntil, keptIn } = writes;
  const name = hostName(state, host);
  const save = saveCommand(state, keptIn, host);
  return {
    kind: 'lost-writes',
    severity: 'warning',
    text: `${volumeLabel(state, volume)} is missing the writes on ${name} from ${formatUtc(at)} to ${formatUtc(wroteUntil + 999)}`,
    cause: `${name} did not answer when its copy was given up, and has returned with those writes; its earlier writes are missing too, unless the data in use has them`,
    done: null,
    fixes: [
      fixWithoutCommand(`save the copy of ${name} with \`${save} > FILE\``),
      {
        command: shoalCommand('volume', 'accept', volume),
        does: 'accepts the loss',
        loses: null,
        request: { route: 'POST /volumes/:volume/accept', params: { volume } },
      },
      ...wayBack(state, writes),
    ],
    command: shoalCommand('volume', 'ls'),
  };
};

export const missedVolumeProblem: ProblemCheck<AnonymousVolumeRecord> = (state, missed) => {
  const { volume, host, task, path, slot } = missed;
  const service = state.services.get(slotService(slot));
  if (!service || !keepsAnonymousPath(service.spec, path)) return null;
  const name = hostName(state, host);
  const present = successorOf(state, missed);
  const remove = shoalCommand('volume', 'rm', volume, '--host', hostArgument(state, host));
  return {
    kind: 'lost-writes',
    severity: 'warning',
    text: `${task} is missing the files that it wrote to ${path} on ${name}`,
    cause: `it went on at another host before ${name} could report them`,
    done: `shoal keeps these files in volume ${volume}, and this problem ends when you delete it`,
    fixes: [
      fixWithoutCommand(`save the files with \`${saveCommand(state, volume, host)} > FILE\``),
      ...(present ? [copyBackFix(state, volume, host, present.volume)] : []),
      { command: remove, does: 'deletes that volume', loses: `the files of ${path} on ${name}` },
    ],
    command: shoalCommand('volume', 'ls'),
  };
};
