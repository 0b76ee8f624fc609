/** A host that was only cut off has written to a copy after an operator had given that copy up (rule D5). */

import { manualFix } from '../../base/words/fixes.ts';
import { secondText } from '../../base/words/volume-info.ts';
import { hostName, hostWord } from '../../membership/verdict/view.ts';
import type { LostWrites } from '../../model/volumes/abandoned.ts';
import { type Check, type Fixes, shoal } from './finding.ts';

export const lostWrites: Check<LostWrites> = (state, { volume, host, at, wroteUntil, keptIn }) => {
  const name = hostName(state, host);
  const word = hostWord(state, host);
  const back = keptIn === volume ? shoal('volume', 'use', volume, word) : shoal('volume', 'revert', keptIn);
  const save = shoal('volume', 'backup', keptIn, '--host', word);
  const fixes: Fixes = [
    manualFix(`save the copy of ${name} with \`${save} > FILE\``),
    {
      command: shoal('volume', 'accept', volume),
      does: 'accepts the loss',
      loses: null,
      request: { route: 'POST /volumes/:volume/accept', params: { volume } },
    },
    {
      command: back,
      does: `goes back to the copy of ${name}`,
      loses: 'the writes that other hosts have made since',
      request:
        keptIn === volume
          ? { route: 'POST /volumes/:volume/use', params: { volume }, body: { host } }
          : { route: 'POST /volumes/:volume/revert', params: { volume: keptIn } },
    },
  ];
  return {
    kind: 'lost-writes',
    severity: 'warning',
    text: `${volume} is missing the writes on ${name} from ${secondText(at)} to ${secondText(wroteUntil + 999)}`,
    cause: `${name} did not answer when its copy was given up, but went on writing to it; its earlier writes are missing too, unless the data in use has them`,
    done: null,
    fixes,
    command: shoal('volume', 'ls'),
  };
};
