/** A host that was only cut off has written to a copy after an operator had given that copy up (rule D5). */

import { secondText } from '../../base/words/volume-info.ts';
import { hostName, hostWord } from '../../membership/verdict/view.ts';
import type { LostWrites } from '../../model/volumes/abandoned.ts';
import { type Check, shoal } from './finding.ts';

export const lostWrites: Check<LostWrites> = (state, { volume, host, at, wroteUntil, keptIn }) => {
  const name = hostName(state, host);
  const word = hostWord(state, host);
  const back = keptIn === volume ? shoal('volume', 'use', volume, word) : shoal('volume', 'revert', keptIn);
  const ways = [
    `\`${shoal('volume', 'backup', keptIn, '--host', word)} > FILE\` saves the copy of ${name}`,
    `\`${back}\` goes back to it, without the writes that other hosts have made since`,
    `\`${shoal('volume', 'accept', volume)}\` accepts the loss`,
  ];
  return {
    kind: 'lost-writes',
    severity: 'warning',
    text: `${volume} is missing the writes on ${name} from ${secondText(at)} to ${secondText(wroteUntil + 999)}`,
    cause: `${name} did not answer when its copy was given up, but went on writing to it; its earlier writes are missing too, unless the data in use has them`,
    done: ways.join('; '),
    command: shoal('volume', 'ls'),
  };
};
