/** A host has returned with writes to a copy that an operator has given up meanwhile (rule D5). */

import type { Fix } from '../../base/contract/problems.ts';
import type { State } from '../../base/state.ts';
import { shoalCommand } from '../../base/text/shell-word.ts';
import { fixWithoutCommand } from '../../base/words/fixes.ts';
import { formatUtc } from '../../base/words/volume-info.ts';
import { hostArgument, hostName } from '../../membership/verdict/view.ts';
import { type AbandonedWrites, volumesLeftWith, wasLeftByTask } from '../../model/volumes/abandoned.ts';
import { anonymousVolumesOf } from '../../model/volumes/anonymous.ts';
import { oldestFailoverDataAt, openStackFailovers } from '../../model/volumes/failovers.ts';
import { anonymousUseOf, volumeLabel } from '../../model/volumes/of-slot.ts';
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

/** `save`: the command that prints the files of the copy. */
function wayBack(state: State, writes: AbandonedWrites, save: string): Fix[] {
  const { volume, host, keptIn } = writes;
  const revert = revertFix(keptIn, hostName(state, host));
  const use = anonymousUseOf(state, volume);
  if (use && wasLeftByTask(state, volume)) {
    const present = anonymousVolumesOf(state, use.slot).findLast(
      (one) => one.path === use.path && !one.isFormer,
    );
    if (!present) return [];
    const command = `${save} | ${shoalCommand('volume', 'restore', present.volume)}`;
    return [{ command, does: revert.does, loses: revert.loses }];
  }
  if (keptIn !== volume) return [revert];
  const command = shoalCommand('volume', 'use', volume, hostArgument(state, host));
  const request = { route: 'POST /volumes/:volume/use', params: { volume }, body: { host } } as const;
  return [undoFixes(state, writes)[0] ?? { ...revert, command, request }];
}

export const lostWritesProblem: ProblemCheck<AbandonedWrites> = (state, writes) => {
  const { volume, host, at, wroteUntil, keptIn } = writes;
  const name = hostName(state, host);
  const save = shoalCommand('volume', 'backup', keptIn, '--host', hostArgument(state, host));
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
      ...wayBack(state, writes, save),
    ],
    command: shoalCommand('volume', 'ls'),
  };
};
