/** A host that was only cut off has written to a copy after an operator had given that copy up (rule D5). */

import { fixWithoutCommand } from '../../base/words/fixes.ts';
import { formatUtc } from '../../base/words/volume-info.ts';
import { hostArgument, hostName } from '../../membership/verdict/view.ts';
import type { AbandonedWrites } from '../../model/volumes/abandoned.ts';
import { hasTaskLeftVolume } from '../../model/volumes/anonymous.ts';
import { anonymousUseOf } from '../../model/volumes/of-slot.ts';
import { type NonEmptyFixes, type ProblemCheck, shoalCommand } from './finding.ts';

export const lostWritesProblem: ProblemCheck<AbandonedWrites> = (
  state,
  { volume, host, at, wroteUntil, keptIn },
) => {
  const name = hostName(state, host);
  const word = hostArgument(state, host);
  const back =
    keptIn === volume
      ? shoalCommand('volume', 'use', volume, word)
      : shoalCommand('volume', 'revert', keptIn);
  const save = shoalCommand('volume', 'backup', keptIn, '--host', word);
  const fixes: NonEmptyFixes = [
    fixWithoutCommand(`save the copy of ${name} with \`${save} > FILE\``),
    {
      command: shoalCommand('volume', 'accept', volume),
      does: 'accepts the loss',
      loses: null,
      request: { route: 'POST /volumes/:volume/accept', params: { volume } },
    },
  ];
  const anonymous = anonymousUseOf(state, volume);
  // A task does not return to an anonymous volume that it has left.
  if (!anonymous || !hasTaskLeftVolume(state, anonymous))
    fixes.push({
      command: back,
      does: `goes back to the copy of ${name}`,
      loses: 'the writes that other hosts have made since',
      request:
        keptIn === volume
          ? { route: 'POST /volumes/:volume/use', params: { volume }, body: { host } }
          : { route: 'POST /volumes/:volume/revert', params: { volume: keptIn } },
    });
  const subject = anonymous ? `${anonymous.path} of ${anonymous.task}` : volume;
  return {
    kind: 'lost-writes',
    severity: 'warning',
    text: `${subject} is missing the writes on ${name} from ${formatUtc(at)} to ${formatUtc(wroteUntil + 999)}`,
    cause: `${name} did not answer when its copy was given up, but went on writing to it; its earlier writes are missing too, unless the data in use has them`,
    done: null,
    fixes,
    command: shoalCommand('volume', 'ls'),
  };
};
